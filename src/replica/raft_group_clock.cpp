#include "raft_group_clock.h"

#include <algorithm>

namespace esc::replica {
namespace {

// How long a restarted node waits for a further clock if those of a majority differ.
constexpr Nanos kAgreementWait = 60 * kSecond;

bool near(WallMs a, WallMs b) {
  return std::max(a, b) - std::min(a, b) <= RaftGroupClock::kStepMs;
}

// Subtracts as much as possible of `wanted` from both arguments.
void take(WallMs& from, WallMs& wanted) {
  const WallMs taken = std::clamp<WallMs>(from, 0, wanted);
  from -= taken;
  wanted -= taken;
}

}  // namespace

// Until the clock runs, the saved time may be one at which expiry was paused.
WallMs RaftGroupClock::expiry_time(Nanos now) const {
  const bool doubts_downtime = now < paused_until_ || (sure_ && !running_);
  return (doubts_downtime ? std::min(resumed_, distance_) : distance_) + now / kMillisecond;
}

std::optional<ExpiryPause> RaftGroupClock::pause(Nanos now) const {
  if (now >= paused_until_) return std::nullopt;
  return ExpiryPause{distance_ + unconfirmed_ms() - resumed_, (paused_until_ - now) / kMillisecond};
}

SavedClock RaftGroupClock::save(Nanos now) const {
  return sure_ ? SavedClock{time(now), expiry_time(now), steps_ms_} : SavedClock();
}

ClockReport RaftGroupClock::report(WallMs wall_ms, Nanos now) const {
  return {wall_ms, save(now), running_ && !doubts(), pause(now).value_or(ExpiryPause()).remaining_ms};
}

void RaftGroupClock::begin(const SavedClock& saved, Nanos now) {
  if (saved.log_ms <= 0) return;
  distance_ = saved.log_ms - now / kMillisecond;
  resumed_ = (saved.expiry_ms > 0 ? saved.expiry_ms : saved.log_ms) - now / kMillisecond;
  steps_ms_ = saved.steps_ms;
  if (heard_ && !sure_) heard_ = expected();  // listen() has chosen between two clocks without evidence
  known_ = sure_ = true;
}

void RaftGroupClock::hear(NodeId node, const ClockReport& report, Nanos now) {
  // A member that kept running knows that the supposed downtime was a step.
  if (report.is_running && report.pause_ms == 0 && now < paused_until_ &&
      report.clock.log_ms < time(now) - kLongDowntimeMs)
    running_ = false;
  if (!sure_ || (!running_ && report.is_running)) begin(report.clock, now);
  if (!running_) {
    steps_ms_ = std::max(steps_ms_, report.clock.steps_ms);  // this node may have been down during a step
    running_ = report.is_running;
    if (running_) paused_until_ = now + report.pause_ms * kMillisecond;
  }
  forget(node);
  others_.push_back({node, report.wall_ms - now / kMillisecond});
  if (report.clock.expiry_ms > 0)
    others_.back().expiry_distance = report.clock.expiry_ms - now / kMillisecond;
}

void RaftGroupClock::forget(NodeId node) {
  std::erase_if(others_, [node](const Other& other) { return other.node == node; });
}

void RaftGroupClock::confirm(WallMs time, Nanos now) {
  if (doubts() && time >= 0 && near(time - now / kMillisecond, expected())) accept_downtime(now);
}

void RaftGroupClock::accept_downtime(Nanos now) {
  unconfirmed_until_ = time(now);
  distance_ += downtime_ms_;
}

void RaftGroupClock::read(WallMs wall_ms, Nanos now, std::span<const NodeId> voters, NodeId self) {
  const WallMs own = wall_ms - now / kMillisecond;
  const bool alone = voters.size() == 1 && voters[0] == self;
  listen(own, alone, voters.size() / 2 + 1);
  const std::optional<Span> majority = alone ? Span{own, own} : majority_of(own, voters, self);
  const bool is_exact = majority && near(majority->reached, majority->not_passed);
  WallMs agreed = own;
  if (majority) agreed = std::clamp(known_ ? expected() : own, majority->reached, majority->not_passed);
  if (near(own, agreed)) agreed = own;
  if (!known_ || (!sure_ && is_exact)) {
    distance_ = resumed_ = agreed;
  } else if (near(agreed, expected()) || (running_ && majority)) {
    follow(agreed, now);
  } else if (sure_ && majority && (is_exact || agreed > expected())) {
    resume(agreed, alone, now);
  }
  const bool is_long = distance_ + unconfirmed_ms() - resumed_ > kLongDowntimeMs;
  if (!running_ && sure_ && majority && is_long && paused_until_ == 0) paused_until_ = now + kBelievedAfter;
  if (!is_long) paused_until_ = 0;
  if (doubts() && now >= confirm_by_) accept_downtime(now);
  catch_up_with_members();
  known_ = true;
  sure_ = sure_ || is_exact;
  if (majority && !compared_at_) compared_at_ = now;
  running_ = running_ || is_exact || (sure_ && compared_at_ && now - *compared_at_ >= kAgreementWait);
  ahead_ms_ = !compared_at_ || near(own, expected()) ? 0 : own - expected();
}

void RaftGroupClock::resume(WallMs agreed, bool alone, Nanos now) {
  if (agreed > expected() && alone) {
    downtime_ms_ = agreed - expected();
    unconfirmed_until_ = kStillUnconfirmed;
    confirm_by_ = now + kBelievedAfter;
  } else if (agreed > expected()) {
    distance_ = agreed - steps_ms_;
  } else if (agreed < distance_ && !alone && agreed + now / kMillisecond >= kEarliestMs) {
    distance_ = agreed;  // the saved time came from wrong clocks
    steps_ms_ = 0;
  } else {
    follow(agreed, now);
  }
}

// A backward step first undoes what an earlier error of the clocks may have added.
void RaftGroupClock::follow(WallMs agreed, Nanos now) {
  if (agreed > expected() + kStepMs) steps_ms_ += agreed - expected();
  if (WallMs back = expected() - agreed; back > kStepMs) {
    take(steps_ms_, back);
    if (doubts()) take(downtime_ms_, back);
    if (now < paused_until_ || !running_)
      distance_ = std::max(distance_ - back, std::min(resumed_, distance_));
  }
  if (near(agreed, expected())) {
    if (steps_ms_ <= kStepMs) steps_ms_ = 0;
    distance_ += agreed - expected();
    behind_.reset();
  } else if (!behind_ || !near(agreed, *behind_)) {
    behind_ = agreed;
    behind_since_ = now;
  } else if (now - behind_since_ >= kBelievedAfter && agreed + now / kMillisecond >= kEarliestMs) {
    distance_ = agreed;
    behind_.reset();
  }
}

// A node whose machine was suspended sees a step of all clocks, but the log time of the others has advanced.
void RaftGroupClock::catch_up_with_members() {
  for (const Other& other : others_) {
    const WallMs missed = std::min(other.expiry_distance.value_or(distance_) - distance_, steps_ms_);
    if (!running_ || missed <= kStepMs) continue;
    distance_ += missed;
    steps_ms_ -= missed;
  }
}

// Updates `heard_`, the median of the wall clocks. The old value is kept while fewer than a majority of the
// nodes are connected, because peers may reconnect soon. It is also kept while a new replica knows no peers
// yet. An even number of clocks has two middle values, and the one closer to the previous median is used.
void RaftGroupClock::listen(WallMs own, bool alone, std::size_t needed) {
  if (alone && others_.empty()) return heard_.reset();
  if (others_.empty() || others_.size() + 1 < needed) return;
  std::vector<WallMs> distances{own};
  for (const Other& other : others_) distances.push_back(other.distance);
  std::ranges::sort(distances);
  const WallMs low = distances[(distances.size() - 1) / 2];
  const WallMs high = distances[distances.size() / 2];
  const WallMs before = heard_.value_or(known_ ? expected() : own);
  const WallMs middle = before - low < high - before ? low : high;
  heard_ = near(own, middle) ? own : middle;
}

std::optional<RaftGroupClock::Span> RaftGroupClock::majority_of(WallMs own, std::span<const NodeId> voters,
                                                                NodeId self) const {
  std::vector<WallMs> distances;
  for (const NodeId voter : voters) {
    const auto other = std::ranges::find(others_, voter, &Other::node);
    if (voter == self) distances.push_back(own);
    if (voter != self && other != others_.end()) distances.push_back(other->distance);
  }
  const std::size_t needed = voters.size() / 2 + 1;
  if (distances.size() < needed) return std::nullopt;
  std::ranges::sort(distances);
  return Span{distances[distances.size() - needed], distances[needed - 1]};
}

}  // namespace esc::replica
