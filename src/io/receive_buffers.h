// An io_uring provided-buffer ring. The kernel selects a buffer for each receive. The buffer is lent to the
// handler and becomes available again on release.
//
// A buffer is in the kernel's ring, in an unprocessed completion, lent, or spare. The kernel cycles through
// at most `offered` buffers, so the memory of the spare ones stays untouched until it is needed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "request_queue.h"

namespace esc::io {

class ReceiveBuffers {
 public:
  ReceiveBuffers(std::uint16_t group, std::uint32_t count, std::uint32_t buffer_bytes)
      : ReceiveBuffers(group, count, buffer_bytes, count) {}
  // The kernel's ring holds at most `offered` of the `count` buffers. `offered` must be a power of two.
  ReceiveBuffers(std::uint16_t group, std::uint32_t count, std::uint32_t buffer_bytes, std::uint32_t offered)
      : group_(group), count_(count), buffer_bytes_(buffer_bytes), offered_(offered) {}
  ReceiveBuffers(const ReceiveBuffers&) = delete;
  ReceiveBuffers& operator=(const ReceiveBuffers&) = delete;
  ~ReceiveBuffers();

  [[nodiscard]] Status open(RequestQueue& requests);

  [[nodiscard]] std::uint16_t group() const { return group_; }
  // Returns an upper bound on the number of buffers that the kernel can use now.
  [[nodiscard]] std::uint32_t available() const { return std::min(count_ - lent_, offered_); }
  [[nodiscard]] std::uint32_t lent() const { return lent_; }

  // Marks the buffer of a completion as lent and returns its received bytes.
  [[nodiscard]] ByteView lend(std::uint32_t buffer, std::uint32_t bytes);
  // Returns a lent buffer to the kernel or to the spare list.
  void give_back(std::uint32_t buffer);
  [[nodiscard]] static std::uint32_t buffer_of(const Completion& completion) {
    return completion.flags >> IORING_CQE_BUFFER_SHIFT;
  }

 private:
  void provide(std::uint32_t buffer);
  [[nodiscard]] std::byte* data(std::uint32_t buffer) const {
    return memory_ + std::size_t{buffer} * buffer_bytes_;
  }

  const std::uint16_t group_;
  const std::uint32_t count_;
  const std::uint32_t buffer_bytes_;
  const std::uint32_t offered_;
  std::uint32_t lent_ = 0;
  std::byte* memory_ = nullptr;          // count_ buffers, mapped
  io_uring_buf_ring* shared_ = nullptr;  // offered_ descriptors, mapped
  std::vector<bool> is_lent_;
  std::vector<std::uint32_t> spare_;  // buffers not offered to the kernel, in LIFO order
};

}  // namespace esc::io
