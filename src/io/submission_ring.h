// Wraps the io_uring instance of one event loop. It handles setup, submission, waiting and batches of
// completions.
//
// Threading: any thread may create it. The first thread that submits or waits becomes its owner; see
// IORING_SETUP_SINGLE_ISSUER in io_uring_setup(2).
#pragma once

#include <liburing.h>

#include <array>
#include <cstdint>
#include <span>

#include "esc/io/kernel_loop.h"
#include "request_queue.h"

namespace esc::io {

class SubmissionRing final : public RequestQueue {
 public:
  static constexpr std::uint32_t kRegisteredRegions = 16;  // limit on registered memory regions

  SubmissionRing(const LoopOptions& options, LoopStats& stats) : options_(options), stats_(stats) {}
  ~SubmissionRing() override;

  [[nodiscard]] Status open() override;
  [[nodiscard]] io_uring_sqe& next_sqe(std::uint64_t tag) override;
  [[nodiscard]] std::array<std::span<io_uring_sqe>, 2> prepared() override;
  void submit() override;
  // Reports a rejected submission instead of aborting.
  [[nodiscard]] Status try_submit();
  void submit_and_collect() override;
  void submit_and_wait(std::uint32_t completions, Nanos wait_ns, bool for_disk) override;
  [[nodiscard]] std::span<const Completion> take_completions() override;
  [[nodiscard]] int register_buffer_ring(std::uint16_t group, io_uring_buf_ring& ring,
                                         std::uint32_t entries) override;
  [[nodiscard]] bool supports(unsigned opcode) const override;

  void register_memory(ByteSpan region) override;
  [[nodiscard]] int registered_index(const void* data, std::uint64_t bytes) const override;
  [[nodiscard]] bool poll_cards(Nanos time) override;
  [[nodiscard]] int message_target() const override { return ring_.ring_fd; }
  void cancel_all() override;

 private:
  // Binds the ring to the calling thread. Later calls do nothing.
  void start();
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
