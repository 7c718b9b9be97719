// An answer that is on its way while whoever wants it does something else.
//
// Threading: one thread. What is destroyed, or begun anew, gives up what was on its way.
#pragma once

#include <optional>
#include <utility>

#include "esc/async/alarm.h"
#include "esc/async/task.h"

namespace esc::async {

template <class T>
class PendingResult {
 public:
  explicit PendingResult(boost::asio::io_context& context) : come_(context) {}
  PendingResult(const PendingResult&) = delete;
  PendingResult& operator=(const PendingResult&) = delete;

  // Begins at once. What the task refers to outlives this.
  void begin(Task<T> task) {
    tasks_.clear();
    response_.reset();
    tasks_.run(keep(std::move(task)));
  }
  // Returns when nothing is on its way. One waits at most.
  [[nodiscard]] Task<void> rest() {
    while (tasks_.count() > 0) co_await come_.wait(kLook);
  }
  // Once for each begin().
  [[nodiscard]] Task<T> take() {
    co_await rest();
    T answer = std::move(response_.value());
    response_.reset();
    co_return std::move(answer);
  }

 private:
  static constexpr Nanos kLook = 1 * kSecond;

  Task<void> keep(Task<T> task) {
    response_.emplace(co_await task);
    come_.ring();
  }

  std::optional<T> response_;
  Alarm come_;
  Tasks tasks_;  // end first
};

}  // namespace esc::async
