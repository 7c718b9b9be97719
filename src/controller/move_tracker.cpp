#include "move_tracker.h"

#include "esc/catalog/splits.h"

#include <algorithm>

namespace esc::controller {

void MoveTracker::do_work(Nanos now) {
  constexpr Nanos kMoveCheckInterval = 50 * kMillisecond;
  constexpr Nanos kIdleCheckInterval = 500 * kMillisecond;  // each check copies the reports of all nodes
  if (master_.placements().empty() || !group_.leading()) return;
  if (checked_ != master_.applied()) next_check_ = std::min(next_check_, now + kMoveCheckInterval);
  if (now < next_check_) return;
  if (term_ == group_.term() && proposed_ > master_.applied()) return;
  const bool moving =
      master_.split() != nullptr ||
      std::ranges::any_of(master_.placements(), [](const auto& entry) { return entry.second.moving(); });
  next_check_ = now + (moving ? kMoveCheckInterval : kIdleCheckInterval);
  checked_ = master_.applied();
  const catalog::ClusterReports reports = host_.reports();
  if (const auto split = catalog::finish_split(master_, reports)) {
    if (propose(*split)) host_.log.info("split_finished", {{"child", split->child}});
  } else if (const auto move = catalog::settle_members(master_, host_.options, reports)) {
    if (propose(*move) && move->ends_move) host_.log.info("move_ended", {{"group", move->group}});
  }
}

bool MoveTracker::propose(const catalog::CatalogCommand& command) {
  const auto index =
      group_.append_command(logfmt::EntryKind::metadata, PartitionId(0), catalog::encode(command));
  if (!index) return false;
  term_ = group_.term();
  proposed_ = *index;
  return true;
}

}  // namespace esc::controller
