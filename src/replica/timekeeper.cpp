#include "timekeeper.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "esc/base/fields.h"
#include "log/checkpointer.h"
#include "members/peers.h"
#include "raft_group_state.h"
#include "snapshot/snapshot_messages.h"

namespace esc::replica {
namespace {

constexpr Nanos kLookEvery = 100 * kMillisecond;
constexpr Nanos kReportEvery = 10 * kSecond;
// An idle replica saves its time so often that a restart is not mistaken for a long downtime.
constexpr Nanos kSaveEvery = 600 * kSecond;
constexpr WallMs kNotRunning = -1;
constexpr WallMs kSetMs = 1000;  // a larger change means that the clock was set, not slewed

}  // namespace

std::uint32_t Timekeeper::do_work(Nanos now) {
  if (now < next_look_ && to_report_.empty()) return 0;
  next_look_ = now + kLookEvery;
  RaftGroupContext& context = group_.context;
  const WallMs wall_ms = context.env.clock.wall_ms();
  // The cached time may precede a pause of the process, which would make a reading look like a step.
  now = context.env.clock.exact();
  const RaftGroupClock& clock = context.clock;
  const auto& voters = group_.expected_voters();
  // A new Raft group compares the clocks before its bootstrap, because a node may fail right after it.
  context.clock.read(wall_ms, now, {voters.begin(), voters.end()}, context.options.node);
  protect_records(now);
  report_difference(clock.ahead_ms());
  // A member that has just started needs the state of the others soon.
  const bool is_running = clock.report(wall_ms, now).is_running;
  if (std::exchange(was_running_, is_running) != is_running) report_again_at_ = now;
  if (note_changes(now)) report_again_at_ = now;
  // A new replica must not replace the node's time before it knows that of its Raft group.
  const bool is_known = clock.heard() && clock.is_known();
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

// The nodes stamp records by their clocks, and producers may have the same time source. If those clocks are
// behind, the records are younger than their timestamps.
void Timekeeper::protect_records(Nanos now) {
  RaftGroupContext& context = group_.context;
  const bool is_behind = context.clock.is_behind() || context.present() < RaftGroupClock::kEarliestMs;
  if (!is_behind || !behind_since_) behind_since_ = is_behind ? std::optional(now) : std::nullopt;
  context.suspect_stamps.note(context.clock.time(now), is_behind);
}

bool Timekeeper::time_is_settled() const {
  return !behind_since_ || group_.context.now - *behind_since_ >= RaftGroupClock::kBelievedAfter;
}

bool Timekeeper::note_changes(Nanos now) {
  RaftGroupContext& context = group_.context;
  const WallMs steps_ms = context.clock.steps_ms();
  const WallMs step_ms = steps_ms - std::exchange(steps_ms_, steps_ms).value_or(steps_ms);
  if (step_ms > 0) ++context.stats.clock_differences;
  const std::optional<ExpiryPause> pause = context.clock.pause(now);
  const bool pause_has_changed = std::exchange(was_paused_, pause.has_value()) != pause.has_value();
  if (save_at_ == 0) save_at_ = now + kSaveEvery;
  if (step_ms != 0 || pause_has_changed || now >= save_at_) {
    checkpointer_.files_changed();
    save_at_ = now + kSaveEvery;
  }
  if (step_ms > 0 && writes_server_log())
    context.logger.warn("clock_stepped",
                        {{"seconds", step_ms / 1000},
                         {"cause", "the clocks of a majority of the nodes have jumped forward"},
                         {"effect", "new timestamps use the new time, but the jump ages no stored data"},
                         {"fix", "check the time service (chronyc tracking, timedatectl)"}});
  if (pause && pause_has_changed && writes_server_log())
    context.logger.info("clock_waits",
                        {{"seconds_ahead", pause->jump_ms / 1000},
                         {"what",
                          "the clock has jumped since the node last ran, so expiry ignores that time for an "
                          "hour; if the clock is wrong, correct it before then"}});
  return step_ms != 0 || pause_has_changed;
}

// Only Raft group 0 logs about clocks, so that a message appears once per node. The node of a moved Raft
// group may lack Raft group 0.
bool Timekeeper::writes_server_log() const {
  return group_.context.options.id == RaftGroupId(0) ||
         (peers_ != nullptr && !peers_->placement().nodes.empty());
}

std::uint32_t Timekeeper::notify(WallMs wall_ms) {
  if (peers_ == nullptr || to_report_.empty()) return 0;
  std::vector<std::byte> payload;
  ByteWriter writer(payload);
  const ClockReport report = group_.context.clock.report(wall_ms, group_.context.now);
  write_fields(writer, report.wall_ms, report.clock.expiry_ms);
  if (group_.context.level >= kLevelOfClockSteps) {
    write_fields(writer, report.clock.log_ms, report.clock.steps_ms,
                 report.is_running ? report.pause_ms : kNotRunning);
  }
  std::uint32_t work = 0;
  for (const NodeId peer : std::exchange(to_report_, {})) {
    if (peers_->queue_service(peer, {kMemberClock, 0}, payload)) ++work;
  }
  return work;
}

void Timekeeper::on_report(NodeId from, ByteView payload) {
  ByteReader reader(payload);
  ClockReport report{.wall_ms = reader.number<WallMs>(), .clock = {.expiry_ms = reader.number<WallMs>()}};
  report.clock.log_ms = report.clock.expiry_ms;
  if (!reader.at_end()) {
    read_into(reader, report.clock.log_ms, report.clock.steps_ms, report.pause_ms);
    report.is_running = report.pause_ms != kNotRunning;
  }
  if (!reader.at_end()) return;
  group_.context.clock.hear(from, report, group_.context.env.clock.exact());
  read_clocks_soon();
}

void Timekeeper::report_difference(WallMs ahead_ms) {
  RaftGroupContext& context = group_.context;
  if (differs_ == (ahead_ms != 0)) return;
  differs_ = ahead_ms != 0;
  if (differs_) ++context.stats.clock_differences;
  if (!writes_server_log()) return;
  if (!differs_) return context.logger.info("clock_agrees", {{"what", "this node uses its own clock again"}});
  context.logger.warn(
      "clock_differs",
      {{"seconds_ahead", ahead_ms / 1000},
       {"cause", context.clock.is_behind()
                     ? "the clocks of a majority of the nodes have jumped backward"
                     : "this node's clock differs from the clocks of a majority of the nodes"},
       {"effect", "records, event ids and offsets expire by the previously agreed time"},
       {"fix", "check the time service (chronyc tracking, timedatectl)"}});
}

}  // namespace esc::replica
