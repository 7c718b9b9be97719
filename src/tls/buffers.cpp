#include "buffers.h"

#include <utility>

namespace esc::tls {
namespace {

constexpr std::size_t kSmallBufferBytes = kRecordBytes;
// A reusable plaintext buffer holds a 64 KiB receive buffer and a partial TLS record from the previous one.
constexpr std::size_t kPlaintextBytes = 64 * kKiB + kRecordBytes + kKiB;
constexpr std::size_t kSpareBuffersMax = 8;  // per direction

}  // namespace

ByteSpan Buffers::plaintext(io::ReceiveLoan loan, std::size_t bytes) {
  if (loan.buffer >= lent_.size()) lent_.resize(loan.buffer + 1);
  Plaintext& plain = lent_[loan.buffer];
  plain.reusable = bytes > kSmallBufferBytes && bytes <= kPlaintextBytes;
  if (plain.reusable && !spare_plaintext_.empty()) {
    plain.memory = std::move(spare_plaintext_.back());
    spare_plaintext_.pop_back();
  } else {
    plain.memory = std::make_unique_for_overwrite<std::byte[]>(plain.reusable ? kPlaintextBytes : bytes);
  }
  return {plain.memory.get(), bytes};
}

void Buffers::release(io::ReceiveLoan loan) {
  if (loan.buffer >= lent_.size()) return;
  Plaintext plain = std::exchange(lent_[loan.buffer], {});
  if (plain.reusable && spare_plaintext_.size() < kSpareBuffersMax)
    spare_plaintext_.push_back(std::move(plain.memory));
}

void Buffers::reserve(std::vector<std::byte>& output, std::size_t bytes) {
  // A slow client holds the buffer for long, so the buffer must not be much larger than the message.
  if (bytes > kSmallBufferBytes && output.empty() && !spare_ciphertext_.empty() &&
      spare_ciphertext_.back().capacity() <= 4 * bytes) {
    output = std::move(spare_ciphertext_.back());
    spare_ciphertext_.pop_back();
  }
  output.reserve(output.size() + bytes);
}

void Buffers::recycle(std::vector<std::byte>& sent) {
  sent.clear();
  if (sent.capacity() <= kSmallBufferBytes) return;
  std::vector<std::byte> memory = std::exchange(sent, {});
  if (spare_ciphertext_.size() < kSpareBuffersMax) spare_ciphertext_.push_back(std::move(memory));
}

}  // namespace esc::tls
