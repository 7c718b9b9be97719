// The times of a leader's uncommitted frames, for the flight recorder.
//
// Threading: the Raft group's CPU core. Memory: fixed.
#pragma once

#include <array>

#include "esc/flight/timeline.h"

namespace esc::replica {

// The times at which a Raft index has advanced.
class IndexTimes {
 public:
  // An index that was reached before keeps its first time. If too many frames are uncommitted, the newest
  // ones share a time, and their wait counts for the next step.
  void reach(Index index, Nanos time, Index commit) {
    while (front_ != back_ && marks_[front_ % kMarks].index <= commit) ++front_;
    if (front_ == back_) clear();  // the first marks are still in the CPU cache
    Mark& newest = marks_[(back_ - 1) % kMarks];
    if (front_ != back_ && index <= newest.index) return;
    if (back_ - front_ == kMarks) {
      newest.index = index;
    } else {
      marks_[back_++ % kMarks] = {index, time};
    }
  }
  // Returns 0 if the index has not been reached.
  [[nodiscard]] Nanos time_of(Index index) const {
    for (std::uint32_t at = front_; at != back_; ++at) {
      if (marks_[at % kMarks].index >= index) return marks_[at % kMarks].time;
    }
    return 0;
  }
  void clear() { front_ = back_ = 0; }

 private:
  static constexpr std::uint32_t kMarks = 64;
  struct Mark {
    Index index;
    Nanos time = 0;
  };
  std::uint32_t front_ = 0;
  std::uint32_t back_ = 0;
  std::array<Mark, kMarks> marks_{};
};

struct FrameTiming {
  IndexTimes opened;
  IndexTimes sealed;
  IndexTimes submitted;
  IndexTimes durable;
  // The follower whose message is being handled, or 0, and the duration of the write that it acknowledges.
  NodeId follower;
  Nanos follower_write = 0;
  // On a follower, the time from the arrival of the last durable frame until the end of its write.
  Nanos last_write = 0;

  void clear() {
    for (IndexTimes* const times : {&opened, &sealed, &submitted, &durable}) times->clear();
  }
  [[nodiscard]] flight::FrameTimes of(Index index) const {
    return {.opened = opened.time_of(index),
            .sealed = sealed.time_of(index),
            .submitted = submitted.time_of(index),
            .durable = durable.time_of(index),
            .follower = follower,
            .follower_write = follower_write};
  }
};

}  // namespace esc::replica
