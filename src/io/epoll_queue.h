// Executes an event loop's requests without io_uring. Sockets use non-blocking calls and level-triggered
// epoll, and disk requests run in DiskThreads.
//
// It implements only the requests that the engines make, with these restrictions:
// - A descriptor has at most one pending input request and one pending output request.
// - A cancellation names its descriptor, even if it selects the request by its tag.
// - A send may be short in spite of MSG_WAITALL.
#pragma once

#include <sys/epoll.h>

#include <array>
#include <cstdint>
#include <vector>

#include "disk_threads.h"
#include "esc/io/descriptor.h"
#include "esc/io/kernel_loop.h"
#include "request_queue.h"

namespace esc::io {

class EpollQueue final : public RequestQueue {
 public:
  EpollQueue(const LoopOptions& options, LoopStats& stats);

  [[nodiscard]] Status open() override;
  [[nodiscard]] io_uring_sqe& next_sqe(std::uint64_t tag) override;
  [[nodiscard]] std::array<std::span<io_uring_sqe>, 2> prepared() override { return {prepared_, {}}; }
  void submit() override;
  void submit_and_collect() override;
  void submit_and_wait(std::uint32_t completions, Nanos wait_ns, bool for_disk) override;
  [[nodiscard]] std::span<const Completion> take_completions() override;
  [[nodiscard]] int register_buffer_ring(std::uint16_t group, io_uring_buf_ring& ring,
                                         std::uint32_t entries) override;
  [[nodiscard]] bool supports(unsigned opcode) const override { return opcode == kOpFtruncate; }

 private:
  // The fields of a submission entry that a request needs while it waits for its descriptor.
  struct Pending {
    std::uint64_t tag = 0;
    void* data = nullptr;
    std::uint32_t bytes = 0;
    std::uint16_t buffer_group = 0;
    std::uint8_t opcode = IORING_OP_NOP;
    bool multishot = false;
    [[nodiscard]] bool active() const { return opcode != IORING_OP_NOP; }
  };
  struct Watch {
    Pending input;
    Pending output;
    std::uint32_t events = 0;  // as registered with epoll
  };
  struct BufferRing {
    io_uring_buf_ring* shared = nullptr;
    std::uint32_t entries = 0;
    std::uint16_t head = 0;
  };

  void start(const io_uring_sqe& request);
  void start_disk(const io_uring_sqe& request);
  void cancel(const io_uring_sqe& request);
  void wait(Nanos wait_ns);
  void serve(int fd, std::uint32_t events);
  void update_events(int fd);
  [[nodiscard]] Watch& watch_of(int fd);
  void end(Pending& request, std::int32_t result, std::uint32_t flags = 0);

  // Each of these leaves the request active if its descriptor is not ready.
  void try_accept(int fd, Pending& request);
  void try_receive(int fd, Pending& request);
  void try_send(int fd, Pending& request);
  void try_connect(int fd, Pending& request, socklen_t address_bytes);

  const LoopOptions& options_;
  LoopStats& stats_;
  Descriptor epoll_;
  bool has_exact_timeout_ = true;  // cleared when the kernel rejects epoll_pwait2
  std::vector<io_uring_sqe> prepared_;
  std::vector<Watch> watches_;            // indexed by descriptor
  std::vector<BufferRing> buffer_rings_;  // indexed by group
  std::vector<Completion> completions_;
  std::size_t completions_taken_ = 0;
  std::array<Completion, kBatch> batch_{};
  std::array<epoll_event, 256> events_{};
  DiskThreads disk_;
};

}  // namespace esc::io
