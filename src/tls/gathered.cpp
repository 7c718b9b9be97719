#include "gathered.h"

#include <algorithm>

namespace esc::tls {
namespace {

constexpr std::size_t kSendMax = 256 * 1024;  // bytes encrypted per call
constexpr std::size_t kSealBytes = 64;        // upper bound on the overhead of a TLS record
static_assert(kSendMax % kRecordBytes == 0);

}  // namespace

// Full records are encrypted directly from the caller's memory. Smaller pieces are first combined in
// `record`.
void Gathered::encrypt(Session& session, Buffers& buffers) {
  if (done()) return;
  std::byte* const record = buffers.record();
  std::size_t left = 0;
  for (const struct iovec& piece : rest()) left += piece.iov_len;
  std::vector<std::byte>& output = session.output();
  left = std::min(left, kSendMax);
  buffers.reserve(output, left + (left / kRecordBytes + 1) * kSealBytes);
  const auto send = [&](ByteView plain) {
    left -= plain.size();
    session.send(plain, left > 0);
  };
  std::size_t gathered = 0;
  while (next_ < pieces_.size() && (left > 0 || pieces_[next_].iov_len == 0)) {
    struct iovec& piece = pieces_[next_];
    const auto* const from = static_cast<const std::byte*>(piece.iov_base);
    std::size_t step = 0;
    if (gathered == 0 && piece.iov_len >= kRecordBytes) {
      step = kRecordBytes;
      send({from, step});
    } else {
      step = std::min(piece.iov_len, kRecordBytes - gathered);
      std::copy_n(from, step, record + gathered);
      gathered += step;
    }
    piece.iov_base = const_cast<std::byte*>(from) + step;
    piece.iov_len -= step;
    if (piece.iov_len == 0) ++next_;
    if (gathered < kRecordBytes && next_ < pieces_.size()) continue;
    if (gathered > 0) send({record, gathered});
    gathered = 0;
  }
}

}  // namespace esc::tls
