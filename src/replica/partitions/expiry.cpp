#include "expiry.h"

#include "../log/checkpointer.h"
#include "../proposals.h"
#include "../raft_group_state.h"

namespace esc::replica {
namespace {

constexpr std::int64_t kNoLimit = -1;
constexpr std::size_t kPartitionsPerIteration = 16;

}  // namespace

std::uint32_t Expiry::do_work(Nanos now, bool time_is_settled) {
  if (now < next_pass_) return 0;
  const RaftGroupContext& context = group_.context;
  const WallMs now_ms = context.time();
  note_upgrade_time(now_ms);
  if (!group_.leading || context.shutting_down) {
    next_pass_ = now + context.options.retention_interval;
    return 0;
  }
  const bool may_delete = group_.catalog.may_apply_retention(group_.log.core().configuration());
  std::uint32_t work = 0;
  for (std::size_t i = 0; i < kPartitionsPerIteration; ++i) {
    if (cursor_ >= group_.partitions.list().size()) {
      cursor_ = 0;
      next_pass_ = now + context.options.retention_interval;
      return work;
    }
    Partition& partition = *group_.partitions.list()[cursor_++];
    if (time_is_settled && partition.log().correct_append_times(0, now_ms)) checkpointer_.files_changed();
    if (may_delete && expire(partition, now_ms)) ++work;
  }
  return work + 1;
}

// The first leader of a new cluster may have had a clock that was years ahead. Its time would postpone
// retention for as long, so a time in the future counts as the moment at which this node first saw it.
void Expiry::note_upgrade_time(WallMs now_ms) {
  if (group_.upgraded_ms <= now_ms) {
    seen_in_future_ms_.reset();
  } else if (!seen_in_future_ms_) {
    seen_in_future_ms_ = now_ms;
  }
}

bool Expiry::expire(const Partition& partition, WallMs now_ms) {
  const Retention& limits = partition.retention();
  if (proposed_.contains(partition.id()) || (limits.ms == kNoLimit && limits.bytes == kNoLimit)) return false;
  if (partition.mirror_mark(group_.log.term()).follows) return false;
  store::RetentionRules rules{.ms = limits.ms, .bytes = limits.bytes, .now_ms = now_ms};
  if (group_.context.level >= kLevelOfQuietExpiry) {
    rules.last_too = partition.next_offset() == partition.log().next_offset();
    rules.since_ms = seen_in_future_ms_.value_or(group_.upgraded_ms);
  }
  const Offset point = std::min(partition.log().retention_point(rules), partition.last_stable_offset());
  if (point <= partition.log().log_start_offset()) return false;
  if (proposals_.set_log_start(partition.id(), point)) proposed_.insert(partition.id());
  return true;
}

}  // namespace esc::replica
