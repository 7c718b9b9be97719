// A queue of the commands that a Raft leader has proposed and that are not yet committed. Each command has a
// Completion, which describes what to do after the commit.
//
//   propose() --> waits for space in the Raft log --> proposed(index) --> in flight --> take_committed(index)
//
// Threading: one core.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "esc/base/ids.h"

namespace esc::coord {

template <class Completion>
class ProposalQueue {
 public:
  Completion& propose(std::vector<std::byte> command, Completion completion) {
    return entries_.emplace_back(std::move(command), Index(0), std::move(completion)).completion;
  }
  // Returns the oldest command that is not yet in the Raft log, or null if there is none. The caller either
  // appends it and calls proposed(), or drops it with take_rejected().
  [[nodiscard]] const std::vector<std::byte>* proposal() const {
    return in_flight_ < entries_.size() ? &entries_[in_flight_].command : nullptr;
  }
  Completion& proposed(Index index) {
    Entry& entry = entries_[in_flight_++];
    entry.command = {};
    entry.index = index;
    return entry.completion;
  }
  [[nodiscard]] Completion take_rejected() { return take(in_flight_); }

  // Removes and returns the oldest completion if its command is in the Raft log at or before the commit index
  // `index`. Otherwise returns nullopt.
  [[nodiscard]] std::optional<Completion> take_committed(Index index) {
    if (in_flight_ == 0 || entries_.front().index > index) return std::nullopt;
    --in_flight_;
    return take(0);
  }
  // Removes and returns the oldest completion, whether or not its command was appended. Call it repeatedly
  // after losing leadership.
  [[nodiscard]] std::optional<Completion> give_up() {
    in_flight_ = 0;
    return entries_.empty() ? std::nullopt : std::optional(take(0));
  }

  // Returns the newest completion, or null if all commands are committed. Work added to it runs when all
  // commands proposed so far are committed.
  [[nodiscard]] Completion* newest() { return entries_.empty() ? nullptr : &entries_.back().completion; }
  template <class F>
  [[nodiscard]] bool any_of(F&& test) const {
    return std::ranges::any_of(entries_, test, &Entry::completion);
  }

 private:
  struct Entry {
    std::vector<std::byte> command;
    Index index;
    Completion completion;
  };

  Completion take(std::size_t at) {
    Completion completion = std::move(entries_[at].completion);
    entries_.erase(entries_.begin() + static_cast<std::ptrdiff_t>(at));
    return completion;
  }

  std::deque<Entry> entries_;
  std::size_t in_flight_ = 0;  // number of leading entries that are already in the Raft log
};

}  // namespace esc::coord
