// Coroutine types for the HTTP server's thread. They let a handler be written as sequential code without
// blocking other requests.
//
//   Task<int> number(Kafka& kafka) { ... co_return 7; }
//   const int seven = co_await number(kafka);   // a Task starts when it is awaited
//   tasks.run(respond(exchange));               // or it runs in the background
//
// Use named variables to avoid two bugs of g++ 12:
// - Some temporaries in a co_await expression are destroyed twice. This affects aggregates created with
//   braces or as default arguments, and lambdas that capture by value.
// - A co_await in a condition may overwrite the start of the coroutine frame, which crashes the program.
//
// Threading: one thread. A suspended coroutine may be destroyed, and is then never resumed.
#pragma once

#include <coroutine>
#include <cstddef>
#include <exception>
#include <memory>
#include <optional>
#include <unordered_set>
#include <utility>

namespace esc::async {

template <class T>
class Task;

namespace detail {

// Resumes the awaiting coroutine when a task finishes.
struct Return {
  [[nodiscard]] bool await_ready() const noexcept { return false; }
  template <class Promise>
  [[nodiscard]] std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> done) const noexcept {
    return done.promise().waiting;
  }
  void await_resume() const noexcept {}
};

struct PromiseBase {
  std::coroutine_handle<> waiting;
  std::exception_ptr failure;

  [[nodiscard]] std::suspend_always initial_suspend() const noexcept { return {}; }
  [[nodiscard]] Return final_suspend() const noexcept { return {}; }
  void unhandled_exception() { failure = std::current_exception(); }
  void rethrow() const {
    if (failure) std::rethrow_exception(failure);
  }
};

template <class T>
struct Promise : PromiseBase {
  std::optional<T> value;

  Task<T> get_return_object();
  template <class U = T>
  void return_value(U&& result) {
    value.emplace(std::forward<U>(result));
  }
  T take() {
    rethrow();
    return std::move(*value);
  }
};

template <>
struct Promise<void> : PromiseBase {
  Task<void> get_return_object();
  void return_void() {}
  void take() const { rethrow(); }
};

}  // namespace detail

// A coroutine that starts when it is awaited and has a result of type T. Arguments that are passed by
// reference must outlive the Task. To ensure this for temporaries, create and await the Task in the same
// expression.
template <class T>
class [[nodiscard]] Task {
 public:
  using promise_type = detail::Promise<T>;

  explicit Task(std::coroutine_handle<promise_type> handle) : handle_(handle) {}
  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;
  Task& operator=(Task&&) = delete;
  ~Task() {
    if (handle_) handle_.destroy();
  }

  [[nodiscard]] bool await_ready() const noexcept { return false; }
  [[nodiscard]] std::coroutine_handle<> await_suspend(std::coroutine_handle<> waiting) noexcept {
    handle_.promise().waiting = waiting;
    return handle_;
  }
  T await_resume() { return handle_.promise().take(); }

 private:
  std::coroutine_handle<promise_type> handle_;
};

namespace detail {
template <class T>
Task<T> Promise<T>::get_return_object() {
  return Task<T>(std::coroutine_handle<Promise>::from_promise(*this));
}
inline Task<void> Promise<void>::get_return_object() {
  return Task<void>(std::coroutine_handle<Promise>::from_promise(*this));
}
}  // namespace detail

// Makes a callback-based operation awaitable: co_await ended<int>([&](auto done) { start(done); }). The
// operation must call `done` at most once, and only after `start` has returned. `done` has no effect if the
// coroutine has been destroyed.
template <class T, class Start>
class EndedBy {
 public:
  explicit EndedBy(Start start) : start_(std::move(start)) {}
  EndedBy(const EndedBy&) = delete;
  EndedBy& operator=(const EndedBy&) = delete;
  ~EndedBy() {
    if (self_ != nullptr) *self_ = nullptr;
  }
  [[nodiscard]] bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiting) {
    waiting_ = waiting;
    self_ = std::make_shared<EndedBy*>(this);
    start_([self = self_](T outcome) {
      if (*self == nullptr) return;
      (*self)->outcome_.emplace(std::move(outcome));
      (*self)->waiting_.resume();
    });
  }
  T await_resume() { return std::move(*outcome_); }

 private:
  Start start_;
  std::coroutine_handle<> waiting_;
  std::optional<T> outcome_;
  std::shared_ptr<EndedBy*> self_;
};
template <class T, class Start>
[[nodiscard]] EndedBy<T, Start> ended(Start start) {
  return EndedBy<T, Start>(std::move(start));
}

// Owns coroutines that run in the background. The destructor destroys those that have not finished.
class Tasks {
 public:
  Tasks() = default;
  Tasks(const Tasks&) = delete;
  Tasks& operator=(const Tasks&) = delete;
  ~Tasks() { clear(); }

  void run(Task<void> task) { drive(*this, std::move(task)); }
  [[nodiscard]] std::size_t count() const { return roots_.size(); }
  void clear() {
    while (!roots_.empty()) std::coroutine_handle<>::from_address(*roots_.begin()).destroy();
  }

 private:
  struct Root {
    struct promise_type {
      promise_type(Tasks& owner, Task<void>&) : tasks(owner) { tasks.roots_.insert(address()); }
      ~promise_type() { tasks.roots_.erase(address()); }
      promise_type(const promise_type&) = delete;
      promise_type& operator=(const promise_type&) = delete;

      [[nodiscard]] void* address() {
        return std::coroutine_handle<promise_type>::from_promise(*this).address();
      }
      Root get_return_object() { return {}; }
      [[nodiscard]] std::suspend_never initial_suspend() const noexcept { return {}; }
      [[nodiscard]] std::suspend_never final_suspend() const noexcept { return {}; }
      void return_void() {}
      // Ignores the exception, so that std::bad_alloc ends only this task and not the process.
      void unhandled_exception() {}

      Tasks& tasks;
    };
  };
  static Root drive(Tasks&, Task<void> task) { co_await task; }

  std::unordered_set<void*> roots_;
};

}  // namespace esc::async
