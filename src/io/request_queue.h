// The interface between an event loop's engines and the kernel.
//
// The engines describe each request as an io_uring submission entry. SubmissionRing passes the entries to the
// kernel. EpollQueue executes them with ordinary system calls and reports the same completions. The engines,
// and thus the rules for durability, retries and closing, are the same for both.
//
// Threading: any thread may create and open a queue. The first thread that submits or waits makes all later
// calls.
#pragma once

#include <liburing.h>

#include <array>
#include <cstdint>
#include <span>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/base/units.h"

namespace esc::io {

inline constexpr unsigned kOpFtruncate = 55;  // IORING_OP_FTRUNCATE, Linux 6.9; unknown to liburing 2.3

struct Completion {
  std::uint64_t tag = 0;
  std::int32_t result = 0;
  std::uint32_t flags = 0;
};

class RequestQueue {
 public:
  static constexpr std::uint32_t kBatch = 64;  // completions copied out at once

  RequestQueue() = default;
  RequestQueue(const RequestQueue&) = delete;
  RequestQueue& operator=(const RequestQueue&) = delete;
  virtual ~RequestQueue() = default;

  [[nodiscard]] virtual Status open() = 0;

  // Returns a submission entry with its tag set, which the caller must fill immediately with an
  // io_uring_prep_* helper. A full queue is submitted first.
  [[nodiscard]] virtual io_uring_sqe& next_sqe(std::uint64_t tag) = 0;
  // Returns the entries that were prepared since the last submission, in two parts. The caller may change
  // them.
  [[nodiscard]] virtual std::array<std::span<io_uring_sqe>, 2> prepared() = 0;

  virtual void submit() = 0;
  // Submits, and collects the completions that need no wait.
  virtual void submit_and_collect() = 0;
  // Does the same, and waits for up to `wait_ns` until `completions` are available. If `for_disk` is true,
  // the kernel may count the wait as iowait and keep the CPU frequency high.
  virtual void submit_and_wait(std::uint32_t completions, Nanos wait_ns, bool for_disk) = 0;
  // Returns up to kBatch completions. They are copies, so callbacks may submit new requests.
  [[nodiscard]] virtual std::span<const Completion> take_completions() = 0;

  // Registers the buffers from which the receives of `group` choose. Returns 0 or a negative errno.
  [[nodiscard]] virtual int register_buffer_ring(std::uint16_t group, io_uring_buf_ring& ring,
                                                 std::uint32_t entries) = 0;
  [[nodiscard]] virtual bool supports(unsigned opcode) const = 0;

  // The other methods are optimizations that only io_uring has.

  virtual void register_memory(ByteSpan /*region*/) {}
  // Returns the buffer index for *_FIXED operations, or -1 if the range is not in registered memory.
  [[nodiscard]] virtual int registered_index(const void* /*data*/, std::uint64_t /*bytes*/) const {
    return -1;
  }
  // Makes each wait busy-poll the network cards for `time` first. Returns false if that is not supported.
  [[nodiscard]] virtual bool poll_cards(Nanos /*time*/) { return false; }
  // Returns the target for MSG_RING requests, or -1 if there is none.
  [[nodiscard]] virtual int message_target() const { return -1; }
  // Cancels all requests before teardown, so that the kernel stops using their memory.
  virtual void cancel_all() {}
};

}  // namespace esc::io
