// Wraps the io_uring instance of one event loop. It handles setup, submission, waiting and batches of
// completions.
//
// Threading: any thread may create it. The first thread that submits or waits becomes its owner; see
// IORING_SETUP_SINGLE_ISSUER in io_uring_setup(2).
#pragma once

#include <liburing.h>

#include <array>
#include <cstdint>
#include <memory>
#include <span>

#include "esc/base/result.h"
#include "esc/io/kernel_loop.h"

namespace esc::io {

struct Completion {
  std::uint64_t tag = 0;
  std::int32_t result = 0;
  std::uint32_t flags = 0;
};

class SubmissionRing {
 public:
  static constexpr std::uint32_t kBatch = 64;              // completions copied out at once
  static constexpr std::uint32_t kRegisteredRegions = 16;  // limit on registered memory regions

  SubmissionRing(const LoopOptions& options, LoopStats& stats) : options_(options), stats_(stats) {}
  SubmissionRing(const SubmissionRing&) = delete;
  SubmissionRing& operator=(const SubmissionRing&) = delete;
  ~SubmissionRing();

  [[nodiscard]] Status open();
  // Binds the ring to the calling thread. Later calls do nothing.
  void start();

  // Returns a submission entry with its tag set, which the caller must fill immediately with an
  // io_uring_prep_* helper. A full queue is submitted first.
  [[nodiscard]] io_uring_sqe& next_sqe(std::uint64_t tag);

  void submit();
  // Submits any queued requests and lets the kernel run this ring's pending task work.
  void submit_and_collect();
  // Does the same, and waits in the same system call for up to `wait_ns`, until `completions` are available.
  // If `for_disk` is true, the kernel may count the wait as iowait and keep the CPU frequency high.
  void submit_and_wait(std::uint32_t completions, Nanos wait_ns, bool for_disk);
  // Calls `visit` for each entry that was prepared since the last submission. `visit` may change the entry.
  void for_each_prepared(auto visit) {
    for (unsigned position = ring_.sq.sqe_head; position != ring_.sq.sqe_tail; ++position)
      visit(ring_.sq.sqes[position & ring_.sq.ring_mask]);
  }
  // Returns up to kBatch completions. They are copies, so callbacks may submit new requests.
  [[nodiscard]] std::span<const Completion> take_completions();

  // Returns the buffer index for *_FIXED operations, or -1 if the range is not in registered memory.
  [[nodiscard]] int registered_index(const void* data, std::uint64_t bytes) const;
  void register_memory(ByteSpan region);

  // Cancels all requests before teardown, so that the kernel stops using their memory.
  void cancel_all();

  // Makes each wait busy-poll the network cards for `time` first. Returns false if the kernel does not
  // support it.
  [[nodiscard]] bool poll_cards(Nanos time);

  [[nodiscard]] bool supports(unsigned opcode) const;
  [[nodiscard]] io_uring& raw() { return ring_; }
  [[nodiscard]] int fd() const { return ring_.ring_fd; }

 private:
  void check(int result);
  void limit_workers();

  const LoopOptions& options_;
  LoopStats& stats_;
  io_uring ring_{};
  bool opened_ = false;
  bool started_ = false;
  int owner_thread_ = 0;
  bool can_wait_idle_ = false;  // the kernel supports IORING_ENTER_NO_IOWAIT
  std::uint64_t opcodes_ = 0;   // bit per supported opcode
  std::array<Completion, kBatch> batch_{};
  std::array<ByteSpan, kRegisteredRegions> regions_{};
  std::uint32_t regions_used_ = 0;
  bool regions_possible_ = false;
};

}  // namespace esc::io
