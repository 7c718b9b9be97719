#include "timekeeper.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "esc/base/byte_codec.h"
#include "log/checkpointer.h"
#include "members/peers.h"
#include "raft_group_state.h"
#include "snapshot/snapshot_messages.h"

namespace esc::replica {
namespace {

constexpr Nanos kLookEvery = 100 * kMillisecond;
constexpr Nanos kReportEvery = 10 * kSecond;
constexpr WallMs kSetMs = 1000;  // a larger change means that the clock was set, not slewed

}  // namespace

std::uint32_t Timekeeper::do_work(Nanos now) {
  if (now < next_look_ && to_report_.empty()) return 0;
  next_look_ = now + kLookEvery;
  RaftGroupContext& context = group_.context;
  const WallMs wall_ms = context.env.clock.wall_ms();
  const bool alone = context.options.peers.empty();
  if (alone) protect_records(wall_ms, now);
  // A new Raft group compares the clocks before its bootstrap, because a node may fail right after it.
  context.clock.read(wall_ms, now, group_.expected_voters(), context.options.node);
  const bool plausible = context.clock.ahead_ms() == 0 && wall_ms >= RaftGroupClock::kEarliestMs;
  settled_ = !alone || plausible || now - not_behind_at_ >= RaftGroupClock::kBelievedAfter;
  report(context.clock.ahead_ms());
  // A new replica must not replace the node's time before it knows that of its Raft group.
  const bool is_known = context.clock.heard() && context.clock.known_time(now) != 0;
  if (std::exchange(time_was_known_, is_known) || is_known)
    context.owner.on_clocks(context.options.id, context.clock.heard());
  const WallMs distance = wall_ms - now / kMillisecond;
  if (now >= report_again_at_ || std::abs(distance - reported_) > kSetMs) {
    report_again_at_ = now + kReportEvery;
    reported_ = distance;
    to_report_.clear();
    for (const peer::PeerAddress& peer : context.options.peers) to_report_.push_back(peer.node);
  }
  return notify(wall_ms);
}

// A single node stamps records by its own clock, and so do producers on its machine. If that clock is behind,
// or is then set forward, these records are younger than their timestamps.
void Timekeeper::protect_records(WallMs wall_ms, Nanos now) {
  RaftGroupContext& context = group_.context;
  const WallMs log_ms = context.clock.time(now);
  const WallMs uptime_ms = context.env.clock.since_boot() / kMillisecond;  // includes time suspended
  const std::optional<WallMs> boot_ms = std::exchange(boot_ms_, wall_ms - uptime_ms);
  const WallMs step_ms = boot_ms ? wall_ms - std::max(*boot_ms + uptime_ms, log_ms) : 0;
  const bool stepped = step_ms > RaftGroupClock::kStepMs;
  const bool behind = wall_ms < std::max(log_ms - RaftGroupClock::kStepMs, RaftGroupClock::kEarliestMs);
  if (!behind || !boot_ms) not_behind_at_ = now;
  context.suspect_stamps.note(log_ms, behind || stepped);
  if (!stepped) return;
  for (Partition* const partition : group_.partitions.list()) {
    if (partition->log().correct_append_times(step_ms, wall_ms)) checkpointer_.files_changed();
  }
}

std::uint32_t Timekeeper::notify(WallMs wall_ms) {
  if (peers_ == nullptr || to_report_.empty()) return 0;
  std::vector<std::byte> payload;
  ByteWriter writer(payload);
  writer.number(wall_ms);
  writer.number(group_.context.clock.known_time(group_.context.now));
  std::uint32_t work = 0;
  for (const NodeId peer : std::exchange(to_report_, {})) {
    if (peers_->queue_service(peer, {kMemberClock, 0}, payload)) ++work;
  }
  return work;
}

void Timekeeper::on_report(NodeId from, ByteView payload) {
  ByteReader reader(payload);
  const auto time = reader.number<WallMs>();
  const auto group_time = reader.number<WallMs>();
  if (!reader.at_end()) return;
  group_.context.clock.hear(from, time, group_time, group_.context.now);
  read_clocks_soon();
}

// Logs a clock difference only in Raft group 0, so that it appears once per node. The node of a moved Raft
// group may lack Raft group 0.
void Timekeeper::report(WallMs ahead_ms) {
  RaftGroupContext& context = group_.context;
  const bool alone = peers_ == nullptr;
  const bool was_off = !std::exchange(began_, true) && alone && ahead_ms > 0;
  if (differs_ == (ahead_ms != 0)) return;
  differs_ = ahead_ms != 0;
  if (differs_ && !was_off) ++context.stats.clock_differences;
  if (context.options.id != RaftGroupId(0) && (alone || peers_->placement().nodes.empty())) return;
  if (!differs_) {
    context.logger.info("clock_agrees", {{"what", "this node uses its own clock again"}});
    return;
  }
  if (was_off) {
    return context.logger.info("clock_waits",
                               {{"seconds_ahead", ahead_ms / 1000},
                                {"what",
                                 "the node was down, so time-based deletion is paused until a producer's "
                                 "timestamp confirms the clock, for at most an hour"}});
  }
  context.logger.warn(
      "clock_differs",
      {{"seconds_ahead", ahead_ms / 1000},
       {"cause", alone
                     ? "this node's clock has jumped, and no producer's timestamp has confirmed the new time"
                     : "this node's clock differs from the clocks of a majority of the nodes"},
       {"effect",
        "records, event ids and offsets expire by the previously agreed time; a single node accepts its new "
        "clock after an hour"},
       {"fix", "check the time service (chronyc tracking, timedatectl)"}});
}

}  // namespace esc::replica
