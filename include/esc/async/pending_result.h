// Runs a Task in the background and keeps its result until the caller awaits it, like a future.
//
// Destroying the object or calling begin() again cancels a running task. Threading: one thread.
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

  // Starts the task immediately. Everything that the task refers to must outlive this object.
  void begin(Task<T> task) {
    tasks_.clear();
    response_.reset();
    tasks_.run(keep(std::move(task)));
  }
  // Waits until no task is running. Only one coroutine may wait at a time.
  [[nodiscard]] Task<void> rest() {
    while (tasks_.count() > 0) co_await come_.wait(kLook);
  }
  // Waits for the result and returns it. Call it at most once for each begin().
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
  Tasks tasks_;  // declared last, so that the task is destroyed first
};

}  // namespace esc::async
