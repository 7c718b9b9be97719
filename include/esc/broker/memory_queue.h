// Who waits for memory of one pool.
//
// A client that has gone looks like one that will go on; only time shows. So those who come and those who
// have waited for long have a part of the pool each: a crowd of dead clients holds up itself, and nobody who
// comes after it.
//
// Threading: one core.
#pragma once

#include <cstddef>
#include <cstdint>

#include "esc/base/bytes.h"
#include "esc/base/intrusive_list.h"
#include "esc/base/units.h"
#include "esc/broker/buffer_pool.h"

namespace esc::broker {

struct MemoryWaiter : ListNode<MemoryWaiter> {
  void (*retry)(MemoryWaiter&) = nullptr;  // there may be memory now
  void* context = nullptr;
  Nanos since = 0;
  bool behind = false;         // has waited for long, or does not read what it gets
  std::size_t late_bytes = 0;  // what it got all the same, and still has
  [[nodiscard]] bool is_late() const { return behind || late_bytes > 0; }
};

class MemoryQueue {
 public:
  // `time_limit`: for how long a waiter is one of those who come.
  MemoryQueue(BufferPool& pool, Nanos time_limit) : pool_(pool), time_limit_(time_limit) {}

  // A part of the pool stays for short blocks, and another one for what never waits. Empty: join().
  [[nodiscard]] ByteSpan allocate(MemoryWaiter& waiter, std::size_t bytes);
  // `retry` is called when it is this one's turn. Who joins from there keeps its place.
  void join(MemoryWaiter& waiter, Nanos now);
  // What the waiter got is free, or its client has done its part.
  void settle(MemoryWaiter& waiter) {
    late_bytes_ -= waiter.late_bytes;
    waiter.late_bytes = 0;
  }
  // The waiter's client has gone.
  void leave(MemoryWaiter& waiter) {
    if (waiter.linked()) waiter.unlink();
    waiter.behind = false;
    settle(waiter);
  }
  // Returns how many went on.
  std::uint32_t serve(Nanos now);
  [[nodiscard]] bool empty() const { return newer_.empty() && older_.empty(); }

 private:
  [[nodiscard]] bool has_room(const MemoryWaiter& waiter, std::size_t block) const;
  std::uint32_t serve(IntrusiveList<MemoryWaiter>& waiters);

  BufferPool& pool_;
  const Nanos time_limit_;
  IntrusiveList<MemoryWaiter> newer_;
  IntrusiveList<MemoryWaiter> older_;
  std::size_t late_bytes_ = 0;
  const MemoryWaiter* serving_ = nullptr;
};

}  // namespace esc::broker
