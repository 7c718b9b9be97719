// The time by which a group forgets: old records, event ids, producers, committed offsets, deleted keys. A
// wall clock that is days wrong, even for a minute, must not cost what is fresh.
//
// In a cluster the time moves when a majority of the clocks has moved: on to what they have all reached, back
// to what none of them has passed. A jump must have lasted for half a minute, back for an hour: machines
// without a battery begin in 1970, and everything would be old when their clocks are set. After a start the
// first majority that agrees is believed at once, so that nothing new is remembered by an old time; and who
// knows no time yet goes by that of a member that does.
//
// A node that is alone needs two clocks that agree: its own and a producer's, or its own and the time that
// the group has gone by so far. A difference that nobody confirms is believed when it has lasted for an hour,
// but not by a node that only hears no majority.
//
// What time it is now is another question: who stamps an event, or judges the stamp of one, goes by the
// median of the clocks that are heard, also in the minute in which all of them are set. A node alone has its
// own.
//
// Pure. Threading: one core. Clocks are kept as their distance from the monotonic one, which only changes
// when somebody sets the clock (or the machine slept).
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::replica {

class RaftGroupClock {
 public:
  static constexpr WallMs kStepMs = 10'000;  // as clocks are corrected, and producers are late
  static constexpr Nanos kBelievedAfter = 3600 * kSecond;
  static constexpr WallMs kEarliestMs = 1'690'000'000'000;  // no clock is right that is before July 2023

  [[nodiscard]] WallMs time(Nanos now) const { return distance_ + now / kMillisecond; }
  // Where the clocks that are heard stand now, as their distance from the monotonic one. Nothing: this node's
  // own is the only one there is.
  [[nodiscard]] std::optional<WallMs> heard() const { return heard_; }
  // What the next start may go by; 0: it is only this node's own clock so far.
  [[nodiscard]] WallMs known_time(Nanos now) const { return sure_ ? time(now) : 0; }
  // This node's clock was put aside since the last reading that agreed: it is ahead by so much (or behind).
  // Nobody says so before a majority has been heard: a node that was off is ahead of its log.
  [[nodiscard]] WallMs ahead_ms() const { return ahead_ms_; }

  // A word from a producer would help.
  [[nodiscard]] bool doubts() const { return doubted_.has_value(); }

  // The newest time in the group's log, after a start.
  void begin(WallMs newest, Nanos now) {
    if (newest <= 0) return;
    go_by(newest - now / kMillisecond);
    sure_ = true;
  }
  // Another member's clock, and the time that it goes by; 0 when it does not know. Its last word counts, as
  // long as there is a link to it: one that is off cannot correct it.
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
  // A producer says that it is `time` now, or was a little earlier. Negative: it does not say.
  void confirm(WallMs time, Nanos now) {
    if (doubted_ && time >= 0 && near(time - now / kMillisecond, *doubted_)) go_by(*doubted_);
  }
  // This node's own clock, every now and then. `voters` are all of the group, this node among them or not.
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
  static constexpr Nanos kAgreedAfter = 30 * kSecond;  // links to nodes that are off have ended by then

  static bool near(WallMs a, WallMs b) { return std::max(a, b) - std::min(a, b) <= kStepMs; }
  void go_by(WallMs distance) {
    distance_ = distance;
    known_ = true;
    doubted_.reset();
  }
  // Fewer than a majority change nothing: their links may come back at once. Nor does this node's own clock,
  // as long as it is the only one and others are to come: a blank disk knows no voters. Of an even number two
  // are in the middle: the one that goes on from where the time was is right.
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
  // The latest time that a majority has reached, and the earliest that a majority has not passed. They are
  // the same when all clocks are known.
  struct Span {
    WallMs reached = 0;
    WallMs not_passed = 0;
  };
  // Nothing when too few are known.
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
  WallMs distance_ = 0;
  bool known_ = false;
  bool sure_ = false;      // it is not only this node's own clock, as long as nobody else has been heard
  bool settled_ = false;   // a majority has agreed since the start
  bool compared_ = false;  // a majority has been heard since the start
  std::optional<WallMs> doubted_;
  Nanos doubted_since_ = 0;
  WallMs ahead_ms_ = 0;
};

}  // namespace esc::replica
