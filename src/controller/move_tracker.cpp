#include "move_tracker.h"

namespace esc::controller {

void MoveTracker::do_work(Nanos now) {
  constexpr Nanos kMoveCheckInterval = 50 * kMillisecond;
  if (now < next_check_ || master_.placements().empty() || !group_.leading()) return;
  if (term_ == group_.term() && proposed_ > master_.applied()) return;
  next_check_ = now + kMoveCheckInterval;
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
