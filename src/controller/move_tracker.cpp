#include "move_tracker.h"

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
      std::ranges::any_of(master_.placements(), [](const auto& entry) { return entry.second.moving(); });
  next_check_ = now + (moving ? kMoveCheckInterval : kIdleCheckInterval);
  checked_ = master_.applied();
  const auto command = catalog::settle_members(master_, host_.options, host_.reports());
  if (!command) return;
  const auto index =
      group_.append_command(logfmt::EntryKind::metadata, PartitionId(0), catalog::encode(*command));
  if (!index) return;
  term_ = group_.term();
  proposed_ = *index;
  if (command->ends_move) host_.log.info("move_ended", {{"group", command->group}});
}

}  // namespace esc::controller
