// The interface of a core's event loop, which waits for disk I/O, network I/O and timers in a single call.
//
// The implementations are KernelLoop and sim::SimLoop. All loops of a node use the same implementation.
//
// Threading: the first poll() binds the loop to the calling thread, which must make all later calls except
// wake() and wake_from().
#pragma once

#include <cstdint>

#include "esc/base/units.h"
#include "esc/io/clock.h"
#include "esc/io/disk.h"
#include "esc/io/net.h"
#include "esc/io/transport.h"

namespace esc::io {

// The number and the total duration of durable WAL writes.
struct WalWrites {
  std::uint64_t count = 0;
  std::uint64_t nanos = 0;
};

class Loop : public Disk, public Net, public Clock {
 public:
  // Returns this loop's transport for connections to other nodes.
  [[nodiscard]] virtual Transport& transport() = 0;

  // Runs one iteration. It submits the prepared operations, waits for a completion, a timer or a wake-up, and
  // runs the callbacks. `wait_until` is the deadline of the wait on the clock of now(); 0 or a past time
  // means no wait. Returns the number of completions, timers and closed connections that it handled.
  virtual std::uint32_t poll(Nanos wait_until) = 0;
  // Submits the prepared operations to the kernel immediately, without running callbacks.
  virtual void flush() = 0;

  // Counts the time since the last poll as busy, although that poll may have delivered no event.
  virtual void note_work() {}

  // Returns true if a wait would busy-poll a network card instead of sleeping.
  [[nodiscard]] virtual bool polls_card() const { return false; }

  // Interrupts the current or next wait. Any thread may call it, and it is async-signal-safe.
  virtual void wake() = 0;
  // Works like wake(), but can be cheaper. Call it on the thread of `sender`, which must be a loop of the
  // same implementation.
  virtual void wake_from(Loop& sender) = 0;

  [[nodiscard]] virtual std::uint32_t connections_open() const = 0;
  [[nodiscard]] virtual std::uint32_t disk_ops_in_flight() const = 0;
  // Returns how long the oldest pending durable WAL write has been in flight, or 0 if there is none.
  [[nodiscard]] virtual Nanos oldest_log_write() const { return 0; }
  // Returns the totals since the loop was created.
  [[nodiscard]] virtual WalWrites wal_writes() const { return {}; }
};

}  // namespace esc::io
