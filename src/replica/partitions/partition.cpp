#include "esc/replica/partition.h"

namespace esc::replica {

EpochEnd Partition::end_of_epoch(std::int32_t epoch, std::int32_t current) const {
  if (epoch < 0 || epoch > current) return {};
  if (epoch == current) return {epoch, high_watermark_};
  const std::vector<EpochStart>& known = epochs();
  const auto newer = std::ranges::upper_bound(known, epoch, {}, &EpochStart::epoch);
  const Offset end = newer == known.end() ? high_watermark_ : newer->start;
  return {newer == known.begin() ? epoch : std::prev(newer)->epoch, end};
}

const MirrorMark& Partition::mirror_mark(Term term) const {
  static const MirrorMark none;
  if (proposed_mark_ != nullptr && proposed_mark_->term == term) return proposed_mark_->mark;
  return memory_.mirror_mark != nullptr ? *memory_.mirror_mark : none;
}

}  // namespace esc::replica
