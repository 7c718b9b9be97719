// The queue of connections or requests that wait for memory from one BufferPool.
//
// A dead client that is given memory holds it until a timeout, because the node cannot distinguish it from a
// slow client. In a plain FIFO queue, these timeouts would add up and delay all later clients. A waiter that
// has waited too long is therefore marked "late". Late waiters have a separate queue and may use only part of
// the pool, so they delay each other but not new clients.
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
  void (*retry)(MemoryWaiter&) = nullptr;  // called when memory may be available
  void* context = nullptr;
  Nanos since = 0;      // the start of the last wait, or 0
  bool behind = false;  // True if the waiter has waited too long, or if its client is not reading responses.
  bool keeps_position = false;  // set by MemoryQueue::settle_for_retry()
  // The number of bytes that the waiter allocated while it was late and that it still holds.
  std::size_t late_bytes = 0;
  [[nodiscard]] bool is_late() const { return behind || late_bytes > 0; }
};

class MemoryQueue {
 public:
  // A waiter becomes late after `time_limit`.
  MemoryQueue(BufferPool& pool, Nanos time_limit) : pool_(pool), time_limit_(time_limit) {}

  // Allocates `bytes` from the pool without using up its two reserves. One reserve is for allocations that
  // cannot wait and bypass this queue. The other is available only for small blocks. If the result is empty,
  // the caller should call join().
  [[nodiscard]] ByteSpan allocate(MemoryWaiter& waiter, std::size_t bytes);
  // Enqueues the waiter. Its `retry` is called when it is at the front. A waiter that joins again from within
  // `retry` keeps its position.
  void join(MemoryWaiter& waiter, Nanos now);
  // Stops charging the waiter's memory to the part of the pool that late waiters may use. Call it when the
  // memory is freed or the client has completed the transfer.
  void settle(MemoryWaiter& waiter) {
    late_bytes_ -= waiter.late_bytes;
    waiter.late_bytes = 0;
  }
  // Works like settle(), for a waiter whose block was too small. If it has waited for that block, its next
  // join() puts it at the front again. Otherwise many old waiters would become newer than a new client, and
  // would be served before that client once all of them are late.
  void settle_for_retry(MemoryWaiter& waiter) {
    waiter.keeps_position = waiter.since != 0;
    waiter.behind = waiter.is_late();
    settle(waiter);
  }
  // Removes and resets a waiter whose request or connection has ended.
  void leave(MemoryWaiter& waiter) {
    if (waiter.linked()) waiter.unlink();
    waiter.since = 0;
    waiter.behind = waiter.keeps_position = false;
    settle(waiter);
  }
  // Retries the waiters at the front of the queue. Returns the number that could proceed.
  std::uint32_t serve(Nanos now);
  [[nodiscard]] bool empty() const { return newer_.empty() && older_.empty(); }

 private:
  [[nodiscard]] bool has_room(const MemoryWaiter& waiter, std::size_t block) const;
  std::uint32_t serve(IntrusiveList<MemoryWaiter>& waiters);

  BufferPool& pool_;
  const Nanos time_limit_;
  // The waiters that are not late.
  IntrusiveList<MemoryWaiter> newer_;
  // The late waiters.
  IntrusiveList<MemoryWaiter> older_;
  std::size_t late_bytes_ = 0;
  const MemoryWaiter* serving_ = nullptr;
};

}  // namespace esc::broker
