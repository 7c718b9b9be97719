// Derives two clocks for a Raft group from the wall clocks of its nodes (docs/decisions/0038). In this file,
// a step is a jump of a clock by more than 10 seconds.
//
// The expiry clock, time(), determines when records, event ids, producers, committed offsets and tombstones
// expire. A wall clock that is briefly wrong must not cause recent data to be deleted. In a cluster, the
// expiry clock therefore follows these rules:
// - It moves forward only if a majority of the wall clocks show the new time or a later one.
// - It moves backward only if a majority of the wall clocks show the new time or an earlier one.
// - It follows a forward step after the step has persisted for 30 seconds.
// - It follows a backward step only after an hour. Machines without a clock battery boot with a date in
//   1970, and data stored with that date would expire as soon as their clocks were corrected.
// - It follows no step while the node cannot reach a majority.
// - When a majority of the wall clocks first agree after startup, it adopts their time without delay.
//   Otherwise, new data would be stored with the time of the last shutdown.
// - If the node has no saved time, the clock starts from another member's expiry clock.
// - A new Raft group compares the clocks of its initial voters before its bootstrap.
//
// A standalone node trusts its wall clock if the reading agrees with a producer's timestamp or with the
// expiry clock. Without such confirmation, the node follows a step after an hour.
//
// The timestamp clock, heard(), is used to assign and validate record timestamps. It is the median of the
// connected nodes' clocks and follows a step without delay. A standalone node uses its own clock.
//
// Each clock is stored as its offset ("distance") from the monotonic clock. The offset changes only when the
// clock is set or the machine is suspended. Threading: one CPU core; no I/O.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::replica {

class RaftGroupClock {
 public:
  // Two times agree if they differ by at most this much. The tolerance allows for small clock corrections and
  // for the time that a producer's batch takes to arrive.
  static constexpr WallMs kStepMs = 10'000;
  // How long a backward step, or an unconfirmed step on a standalone node, must persist to be accepted.
  static constexpr Nanos kBelievedAfter = 3600 * kSecond;
  static constexpr WallMs kEarliestMs = 1'690'000'000'000;  // July 2023; any earlier reading is wrong

  [[nodiscard]] WallMs time(Nanos now) const { return distance_ + now / kMillisecond; }
  // Returns the timestamp clock's offset from the monotonic clock, or nullopt if only the local clock is
  // known.
  [[nodiscard]] std::optional<WallMs> heard() const { return heard_; }
  // Returns the time to persist for the next start, or 0 if it is based only on the unconfirmed local clock.
  [[nodiscard]] WallMs known_time(Nanos now) const { return sure_ ? time(now) : 0; }
  // Returns how far the local clock is ahead of the expiry clock (negative if behind), or 0 if they agree.
  //
  // Also returns 0 until the clocks of a majority are known. After a restart, the expiry clock resumes from
  // the last time in the Raft log. It then lags by the node's downtime, which is not an error of the local
  // clock.
  [[nodiscard]] WallMs ahead_ms() const { return ahead_ms_; }

  // Returns true if a clock step is waiting for confirm().
  [[nodiscard]] bool doubts() const { return doubted_.has_value(); }

  // Initializes the clock at startup from the newest time in the Raft log.
  void begin(WallMs newest, Nanos now) {
    if (newest <= 0) return;
    go_by(newest - now / kMillisecond);
    sure_ = true;
  }
  // Stores the readings that `node` has sent. `time` is its wall clock, and `group_time` is its expiry clock
  // or 0 if unknown. Call forget() when the node disconnects, because a wrong reading would otherwise never
  // be replaced.
  void hear(NodeId node, WallMs time, WallMs group_time, Nanos now) {
    if (!sure_) begin(group_time, now);
    const WallMs distance = time - now / kMillisecond;
    const auto known = std::ranges::find(others_, node, &Other::node);
    if (known == others_.end()) {
      others_.push_back({node, distance});
    } else {
      known->distance = distance;
    }
  }
  void forget(NodeId node) {
    std::erase_if(others_, [node](const Other& other) { return other.node == node; });
  }
  // Accepts a pending clock step if a producer's timestamp agrees with it. Ignores a negative `time`.
  void confirm(WallMs time, Nanos now) {
    if (doubted_ && time >= 0 && near(time - now / kMillisecond, *doubted_)) go_by(*doubted_);
  }
  // Processes a periodic reading of the local clock. `voters` lists all voters and need not include `self`.
  void read(WallMs wall_ms, Nanos now, const auto& voters, NodeId self) {
    const WallMs own = wall_ms - now / kMillisecond;
    const bool alone = voters.size() == 1 && voters[0] == self;
    listen(own, alone, voters.size() / 2 + 1);
    const std::optional<Span> majority = alone ? Span{own, own} : majority_of(own, voters, self);
    const bool agreed = majority && near(majority->reached, majority->not_passed);
    WallMs next = own;
    if (majority) next = std::clamp(known_ ? distance_ : own, majority->reached, majority->not_passed);
    if (near(own, next)) next = own;
    if (!known_ || near(next, distance_) || (agreed && !alone && !settled_)) {
      go_by(next);
    } else if (next + now / kMillisecond < kEarliestMs) {
      doubted_.reset();
    } else if (!doubted_ || !near(next, *doubted_)) {
      doubted_ = next;
      doubted_since_ = now;
    } else if (majority &&
               now - doubted_since_ >= (!alone && next > distance_ ? kAgreedAfter : kBelievedAfter)) {
      go_by(next);
    }
    sure_ = sure_ || agreed;
    settled_ = settled_ || agreed;
    compared_ = compared_ || majority;
    ahead_ms_ = !compared_ || near(own, distance_) ? 0 : own - distance_;
  }

 private:
  // How long a forward step must persist in a cluster. Dead nodes are disconnected within this time, so their
  // last readings no longer count.
  static constexpr Nanos kAgreedAfter = 30 * kSecond;

  static bool near(WallMs a, WallMs b) { return std::max(a, b) - std::min(a, b) <= kStepMs; }
  void go_by(WallMs distance) {
    distance_ = distance;
    known_ = true;
    doubted_.reset();
  }
  // Updates `heard_`, the median of the wall clocks. The old value is kept while fewer than a majority of the
  // nodes are connected, because peers may reconnect soon. It is also kept while a new replica knows no peers
  // yet. An even number of clocks has two middle values, and the one closer to the previous median is used.
  void listen(WallMs own, bool alone, std::size_t needed) {
    if (alone && others_.empty()) return heard_.reset();
    if (others_.empty() || others_.size() + 1 < needed) return;
    std::vector<WallMs> distances{own};
    for (const Other& other : others_) distances.push_back(other.distance);
    std::ranges::sort(distances);
    const WallMs low = distances[(distances.size() - 1) / 2];
    const WallMs high = distances[distances.size() / 2];
    const WallMs before = heard_.value_or(known_ ? distance_ : own);
    const WallMs middle = before - low < high - before ? low : high;
    heard_ = near(own, middle) ? own : middle;
  }
  // The range to which the expiry clock is limited, as offsets from the monotonic clock. `reached` is the
  // highest value such that a majority of the clocks are at or above it. `not_passed` is the lowest value
  // such that a majority are at or below it. With an odd number of voters whose clocks are all known, both
  // equal the median.
  struct Span {
    WallMs reached = 0;
    WallMs not_passed = 0;
  };
  // Returns nullopt if fewer than a majority of the clocks are known.
  [[nodiscard]] std::optional<Span> majority_of(WallMs own, const auto& voters, NodeId self) const {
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

  struct Other {
    NodeId node;
    WallMs distance = 0;
  };
  std::vector<Other> others_;
  std::optional<WallMs> heard_;
  WallMs distance_ = 0;  // the expiry clock's offset from the monotonic clock
  bool known_ = false;
  // True once the time has come from the Raft log, from another member or from a majority of agreeing clocks.
  bool sure_ = false;
  bool settled_ = false;           // a majority has agreed since the start
  bool compared_ = false;          // a majority has reported since the start
  std::optional<WallMs> doubted_;  // the offset after a step that has not been accepted yet
  Nanos doubted_since_ = 0;
  WallMs ahead_ms_ = 0;
};

}  // namespace esc::replica
