// The production event loop of one core. It serves disk I/O, network I/O and timers with a single io_uring,
// or with epoll and a thread pool where io_uring is not available.
//
// Threading: any thread may call create(). The first poll() binds the loop to the calling thread, which must
// make all later calls, with three exceptions:
// - Any thread or signal handler may call wake(), which makes one system call.
// - wake_from() runs on the sender's thread. With io_uring, it adds a MSG_RING request to the sender's next
//   submission. It falls back to wake().
// - Any thread may read stats() after the loop has stopped.
//
// Memory: create() allocates everything except connection slots and long gather lists, which grow in slabs
// (see LoopStats::slab_growths). An idle connection uses about 0.2 KiB. Receive buffers are lent to handlers
// without a copy.
//
// Lifetime: the loop must outlive its users. The destructor asserts that no disk operation is in flight, and
// drops open connections without calling on_closed().
//
// Errors: a failed write or sync is reported and never retried.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/io/loop.h"

namespace esc::flight {
class CoreRecorder;
}  // namespace esc::flight

namespace esc::obs {
class Counter;
class Gauge;
class Histogram;
}  // namespace esc::obs

namespace esc::io {

class Port;

enum class Backend : std::uint8_t { io_uring, epoll };

struct LoopOptions {
  Backend backend = Backend::io_uring;
  std::uint32_t submission_entries = 256;  // power of two
  // The size of the completion queue. It must be a power of two, and should be 4 to 8 times the usual number
  // of io_uring requests in flight.
  std::uint32_t completion_entries = 4096;
  std::uint32_t connections_max = 10'000;
  std::uint32_t receive_buffers = 128;  // power of two, at most 32768
  std::uint32_t receive_buffer_bytes = 64 * 1024;
  std::uint32_t disk_ops_max = 128;        // further operations are queued, except WAL writes
  std::uint32_t timers_expected = 16'384;  // initial capacity of the timer heap
  // The limit on kernel io-wq workers, which run blocking operations. A WAL write needs a worker whenever it
  // updates the file's timestamp (once per kernel tick). The limit exceeds disk_ops_max, so that other
  // operations cannot occupy all workers. The kernel adds a worker only when the existing ones are blocked.
  std::uint32_t worker_threads_max = disk_ops_max + 16;
  std::vector<std::uint32_t> worker_cpus{};  // CPU affinity of the workers; empty for the default
  std::uint32_t listen_backlog = 1024;
  std::uint32_t tcp_user_timeout_ms = 180'000;  // TCP_USER_TIMEOUT of client connections
  // The minimum size of a zero-copy send (see Transport::allow_zero_copy()). A value of 0 disables zero copy.
  // For smaller sends, copying is cheaper than pinning pages, handling a second completion and waiting for
  // the acknowledgment.
  std::uint32_t zero_copy_bytes_min = 256 * 1024;
  // The longest round-trip time at which zero copy is used. A zero-copy send delays on_sent(), and thus the
  // next send, by one round trip.
  Nanos zero_copy_round_trip_max = 200 * kMicrosecond;
  obs::Counter* zero_copy_sends = nullptr;  // optional metrics that mirror LoopStats
  obs::Counter* zero_copy_ended = nullptr;
  obs::Histogram* direct_write_times = nullptr;  // optional metric, in nanoseconds
  std::string data_directory{};                  // used to report disk space; see disk_report.h
  std::string log_directory{};                   // WAL directory; empty means data_directory
  // The longest time for which one poll() sleeps. If a wake-up is lost, work is delayed by at most this time.
  Nanos sleep_max = 100 * kMillisecond;
  // If true, an idle iteration yields the CPU while a durable write is in flight, because the kernel may need
  // this CPU to complete the write. Intended for callers that spin on poll(0).
  bool spin_yield = false;
  // How long a wait busy-polls the network cards (NAPI) before it sleeps, at most 10 ms. Requires Linux 6.11.
  // Disk completions and wake-ups interrupt the polling.
  Nanos poll_cards = 0;
  // An optional metric that is 1 while the loop has a network card to busy-poll.
  obs::Gauge* polls_card = nullptr;
  flight::CoreRecorder* recorder = nullptr;  // optional; must outlive the loop
  Port* port = nullptr;  // optional datagram port, polled in every iteration; must outlive the loop
};

// Counters since create(). Written by the loop's thread without atomics.
struct LoopStats {
  std::uint64_t polls = 0;
  std::uint64_t waits = 0;  // polls that were allowed to sleep
  std::uint64_t completions = 0;
  std::uint64_t completion_overflows = 0;
  std::uint64_t timers_fired = 0;
  std::uint64_t spin_yields = 0;

  std::uint64_t disk_ops = 0;
  std::uint64_t disk_read_bytes = 0;
  std::uint64_t disk_write_bytes = 0;
  std::uint64_t disk_writes = 0;
  std::uint64_t direct_writes = 0;        // the disk_writes that were durable WAL writes
  std::uint64_t direct_write_ns = 0;      // total duration of direct_writes
  std::uint64_t disk_writes_fixed = 0;    // writes from registered memory
  std::uint64_t disk_continuations = 0;   // partial reads and writes whose remainder was resubmitted
  std::uint64_t disk_ops_delayed = 0;     // operations queued because of disk_ops_max
  std::uint64_t disk_ops_on_workers = 0;  // operations that always run on an io-wq worker
  std::uint64_t disk_errors = 0;

  std::uint64_t accepted = 0;
  std::uint64_t accept_errors = 0;
  std::uint64_t connections_opened = 0;
  std::uint64_t connections_closed = 0;
  std::uint64_t connections_detached = 0;
  std::uint64_t connections_rejected = 0;  // rejected because no slot was free
  std::uint64_t receives = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t receive_arms = 0;     // multishot receives started
  std::uint64_t receive_starved = 0;  // receives that found no free buffer (ENOBUFS)
  std::uint64_t sends = 0;            // send() calls completed
  std::uint64_t send_ops = 0;         // kernel sends, at least one per send()
  std::uint64_t sent_bytes = 0;
  std::uint64_t zero_copy_sends = 0;  // the send_ops that used zero copy
  std::uint64_t zero_copy_ended = 0;  // connections on which zero copy was turned off
  std::uint64_t slab_growths = 0;

  std::uint64_t wakes_received = 0;
  std::uint64_t wakes_sent = 0;      // wake-ups sent with MSG_RING
  std::uint64_t wakes_fallback = 0;  // wake-ups sent by eventfd because MSG_RING failed
};

class KernelLoop : public Loop {
 public:
  [[nodiscard]] static Result<std::unique_ptr<KernelLoop>> create(const LoopOptions& options);
  // Tries the features that Backend::io_uring needs. The error names the cause and the fix.
  [[nodiscard]] static Status probe_io_uring();
  // Returns true if the kernel supports LoopOptions::poll_cards.
  [[nodiscard]] static bool kernel_polls_cards();

  [[nodiscard]] virtual const LoopOptions& options() const = 0;
  [[nodiscard]] virtual const LoopStats& stats() const = 0;
  [[nodiscard]] virtual std::uint32_t receive_buffers_lent() const = 0;
  // Returns the number of writes and syncs that the kernel has not completed.
  [[nodiscard]] virtual std::uint32_t disk_writes_in_flight() const = 0;
};

}  // namespace esc::io
