// What a leader has decided and the log does not have yet: commands in their order, each with what is to
// happen when it is committed.
//
//   propose() --> waits for room in the log --> proposed(index) --> in flight --> take_committed(index)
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
class Ledger {
 public:
  Completion& propose(std::vector<std::byte> command, Completion completion) {
    return entries_.emplace_back(std::move(command), Index(0), std::move(completion)).completion;
  }
  // The oldest command that is not in the log yet; null: none. The caller appends it and says where it is, or
  // that it never will be.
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

  // The oldest one, if the log has committed it with `index`.
  [[nodiscard]] std::optional<Completion> take_committed(Index index) {
    if (in_flight_ == 0 || entries_.front().index > index) return std::nullopt;
    --in_flight_;
    return take(0);
  }
  // The oldest one, wherever it is: leadership has ended.
  [[nodiscard]] std::optional<Completion> give_up() {
    in_flight_ = 0;
    return entries_.empty() ? std::nullopt : std::optional(take(0));
  }

  // What is added to it happens when everything so far is committed. Null: everything is.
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
  std::size_t in_flight_ = 0;  // the first so many are in the log
};

}  // namespace esc::coord
