// Derives two clocks for a Raft group from the wall clocks of its nodes (docs/decisions/0038). In this file,
// a step is a jump of a clock by more than 10 seconds, and the agreed time is a time that a majority of the
// wall clocks has reached and a majority has not passed.
//
// Log time, time(), determines when records, event ids, producers, committed offsets and tombstones expire.
// A wrong wall clock must not cause recent data to be deleted, so log time follows these rules:
// - It follows no forward step. It stays behind the agreed time by the sum of such steps, steps_ms().
// - It follows a backward step only after an hour. Machines without a clock battery boot with a date in
//   1970, and data stored with that date would be older than it is.
// - After a start, it continues from the time of a running member. Without one, it adds the downtime to the
//   saved time. It does so at once, because new data would otherwise be stored with the time of the shutdown.
//   A standalone node first waits for a producer's timestamp that confirms its clock, for at most an hour.
// - A downtime of more than an hour may be a wrong clock, so expiry_time() omits it for an hour.
// - A new Raft group compares the clocks of its initial voters before its bootstrap.
//
// The timestamp clock, heard(), is used to assign and validate record timestamps. It is the median of the
// connected nodes' clocks and follows a step without delay. A standalone node uses its own clock.
//
// Each clock is stored as its offset ("distance") from the monotonic clock. The offset changes only when the
// clock is set or the machine is suspended. Threading: one CPU core; no I/O.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/replica/expiry_pause.h"

namespace esc::replica {

// The part of the clock that survives a restart. The times are 0 if they are unknown.
struct SavedClock {
  WallMs log_ms = 0;
  WallMs expiry_ms = 0;  // the expiry time when the node last knew it
  WallMs steps_ms = 0;
};

// The readings that a member sends to the others.
struct ClockReport {
  WallMs wall_ms = 0;
  SavedClock clock{};
  bool is_running = false;  // the member's log time includes its downtime
  WallMs pause_ms = 0;      // the remaining time of its ExpiryPause
};

class RaftGroupClock {
 public:
  // Two times agree if they differ by at most this much. The tolerance allows for small clock corrections and
  // for the time that a producer's batch takes to arrive.
  static constexpr WallMs kStepMs = 10'000;
  static constexpr WallMs kLongDowntimeMs = 3'600'000;
  // How long a backward step or a doubtful downtime must persist to be accepted.
  static constexpr Nanos kBelievedAfter = 3600 * kSecond;
  static constexpr WallMs kEarliestMs = 1'690'000'000'000;  // July 2023; any earlier reading is wrong

  [[nodiscard]] WallMs time(Nanos now) const { return distance_ + now / kMillisecond; }
  // Returns log time without a downtime that is still in doubt. Decisions to delete use this time.
  [[nodiscard]] WallMs expiry_time(Nanos now) const;
  // Returns true if log time includes a long downtime that expiry_time() still omits.
  [[nodiscard]] bool is_in_doubt(Nanos now) const { return time(now) - expiry_time(now) > kLongDowntimeMs; }
  // Returns the current pause, or nullopt.
  [[nodiscard]] std::optional<ExpiryPause> pause(Nanos now) const;
  // Returns how far the agreed time is ahead of log time because of forward steps.
  [[nodiscard]] WallMs steps_ms() const { return steps_ms_; }
  // Adds the downtime to a log time that was read before a standalone node had confirmed its clock.
  [[nodiscard]] WallMs with_downtime(WallMs log_ms) const {
    return log_ms <= unconfirmed_until_ ? log_ms + downtime_ms_ : log_ms;
  }
  // Returns the timestamp clock's offset from the monotonic clock, or nullopt if only the local clock is
  // known.
  [[nodiscard]] std::optional<WallMs> heard() const { return heard_; }
  // Returns false while log time is based only on the unconfirmed local clock.
  [[nodiscard]] bool is_known() const { return sure_; }
  // Returns how far the local clock is ahead of the time that the Raft group has accepted (negative if
  // behind). Returns 0 if they agree, or until the clocks of a majority are known.
  [[nodiscard]] WallMs ahead_ms() const { return ahead_ms_; }
  // Returns true if a majority of the clocks has stepped backward, and log time has not followed yet.
  [[nodiscard]] bool is_behind() const { return behind_.has_value(); }
  // Returns true if the downtime of a standalone node is waiting for confirm().
  [[nodiscard]] bool doubts() const { return unconfirmed_until_ == kStillUnconfirmed; }

  [[nodiscard]] SavedClock save(Nanos now) const;
  [[nodiscard]] ClockReport report(WallMs wall_ms, Nanos now) const;

  // Initializes the clock at startup.
  void begin(const SavedClock& saved, Nanos now);
  // Stores the readings that `node` has sent. Call forget() when the node disconnects, because a wrong
  // reading would otherwise never be replaced.
  void hear(NodeId node, const ClockReport& report, Nanos now);
  void forget(NodeId node);
  // Adds the downtime to log time if a producer's timestamp agrees with the clock. Ignores a negative `time`.
  void confirm(WallMs time, Nanos now);
  // Processes a periodic reading of the local clock. `voters` lists all voters and need not include `self`.
  void read(WallMs wall_ms, Nanos now, std::span<const NodeId> voters, NodeId self);

 private:
  static constexpr WallMs kStillUnconfirmed = INT64_MAX;

  // The range of the agreed time, as offsets from the monotonic clock. `reached` is the highest value such
  // that a majority of the clocks are at or above it. `not_passed` is the lowest value such that a majority
  // are at or below it. With an odd number of voters whose clocks are all known, both equal the median.
  struct Span {
    WallMs reached = 0;
    WallMs not_passed = 0;
  };
  struct Other {
    NodeId node;
    WallMs distance = 0;
    std::optional<WallMs> expiry_distance{};
  };

  [[nodiscard]] WallMs unconfirmed_ms() const { return doubts() ? downtime_ms_ : 0; }
  // Returns the offset that the agreed time has if no clock was set since the last reading.
  [[nodiscard]] WallMs expected() const { return distance_ + unconfirmed_ms() + steps_ms_; }
  // Returns nullopt if fewer than a majority of the clocks are known.
  [[nodiscard]] std::optional<Span> majority_of(WallMs own, std::span<const NodeId> voters,
                                                NodeId self) const;
  void listen(WallMs own, bool alone, std::size_t needed);
  // These two take the offset of the agreed time, before and after log time has included the downtime.
  void resume(WallMs agreed, bool alone, Nanos now);
  void follow(WallMs agreed, Nanos now);
  void accept_downtime(Nanos now);
  void catch_up_with_members();

  std::vector<Other> others_;
  std::optional<WallMs> heard_;
  WallMs distance_ = 0;  // log time's offset from the monotonic clock
  WallMs steps_ms_ = 0;
  bool known_ = false;
  // True once the time has come from the Raft log, from another member or from a majority of agreeing clocks.
  bool sure_ = false;
  bool running_ = false;              // log time includes the downtime, or waits for its confirmation
  std::optional<Nanos> compared_at_;  // when a majority first reported after the start
  WallMs resumed_ = 0;                // the offset of the expiry time without the downtime
  Nanos paused_until_ = 0;
  // The downtime of a standalone node, the log time at which it was confirmed, and the deadline for that.
  WallMs downtime_ms_ = 0;
  WallMs unconfirmed_until_ = INT64_MIN;
  Nanos confirm_by_ = 0;
  std::optional<WallMs> behind_;  // the offset after a backward step that has not been accepted yet
  Nanos behind_since_ = 0;
  WallMs ahead_ms_ = 0;
};

}  // namespace esc::replica
