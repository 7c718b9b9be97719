#include "expiry.h"

#include "../log/checkpointer.h"
#include "../proposals.h"
#include "../raft_group_state.h"

namespace esc::replica {
namespace {

constexpr std::size_t kPartitionsPerIteration = 16;

// Returns the highest of the source's log start offsets that is due, and notes the next one in the partition.
Offset due_log_start(Partition& partition, const MirrorMark& mark, WallMs now_ms) {
  Offset due(0);
  for (const MirrorMark::LogStart& start : mark.log_starts) {
    if (start.offset <= partition.log_start_offset()) continue;
    if (start.time > now_ms) {
      partition.set_due_deletion({{.is_after_promotion = true, .at = start.time}});
      break;
    }
    due = start.offset;
  }
  return due;
}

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
    if (time_is_settled && partition.log().correct_append_times(context.clock.with_downtime(now_ms)))
      checkpointer_.files_changed();
    if (expire(partition, may_delete)) ++work;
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

bool Expiry::expire(Partition& partition, bool may_delete) {
  const Retention& limits = partition.retention();
  const MirrorMark& mark = partition.mirror_mark(group_.log.term());
  partition.set_due_deletion(std::nullopt);
  if (mark.follows) return false;
  store::RetentionRules rules{.ms = limits.ms,
                              .bytes = limits.bytes,
                              .now_ms = group_.context.expiry_time(),
                              .clock_steps_ms = group_.context.clock.steps_ms()};
  rules.last_too = partition.next_offset() == partition.log().next_offset();
  rules.since_ms = seen_in_future_ms_.value_or(group_.upgraded_ms);
  Offset point = partition.log().retention_point(rules);
  if (const auto at = partition.log().late_records_expire_at(rules))
    partition.set_due_deletion({{.at = *at}});
  if (mark.delays_deletion(rules.now_ms)) {
    if (point > partition.log_start_offset() || partition.due_deletion())
      partition.set_due_deletion({{.is_after_promotion = true, .at = mark.log_starts.back().time}});
    point = Offset(0);
  }
  if (limits.completes_deletions) point = std::max(point, due_log_start(partition, mark, rules.now_ms));
  point = std::min(point, partition.last_stable_offset());
  if (!may_delete || proposed_.contains(partition.id())) return false;
  if (point <= partition.log().log_start_offset()) return false;
  if (proposals_.set_log_start(partition.id(), point)) proposed_.insert(partition.id());
  return true;
}

}  // namespace esc::replica
