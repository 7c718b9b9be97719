// Counts the in-flight operations of a partition log, so that PartitionLog::destroy() can wait for them.
#pragma once

#include <cstdint>
#include <utility>

#include "esc/base/assert.h"
#include "esc/base/result.h"

namespace esc::store {

class Operations {
 public:
  struct Waiter {
    void (*ready)(void* context) = nullptr;
    void* context = nullptr;
  };

  void begin() { ++count_; }
  template <class Op>
  void end(Op& op, Errc error) {
    ESC_ASSERT(count_ > 0);
    if (waiter_.ready == nullptr) {
      --count_;
      op.done(op, error);  // may call destroy() or delete the partition log
      return;
    }
    op.done(op, error);
    if (--count_ == 0) notify();
  }
  [[nodiscard]] bool none() const { return count_ == 0; }
  // Calls the waiter when no operation is in flight, possibly inside this call.
  void await_none(Waiter waiter) {
    waiter_ = waiter;
    if (count_ == 0) notify();
  }

 private:
  void notify() {
    const Waiter waiter = std::exchange(waiter_, {});
    waiter.ready(waiter.context);  // may delete the log
  }
  std::uint32_t count_ = 0;
  Waiter waiter_;
};

}  // namespace esc::store
