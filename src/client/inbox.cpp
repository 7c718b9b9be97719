#include "esc/client/inbox.h"

#include <algorithm>
#include <cstring>

#include "esc/wire/message.h"

namespace esc::client {

namespace {

constexpr std::size_t kBlockBytesMin = 64 * kKiB;
constexpr std::int32_t kResponseBytesMin = sizeof(std::int32_t);  // the correlation id

}  // namespace

// Moves the unread bytes to the front, and makes room for the rest of a partly received message.
ByteSpan Inbox::room(std::size_t bytes) {
  const std::size_t unread = end_ - begin_;
  std::size_t wanted = std::max(kBlockBytesMin, unread + bytes);
  if (unread >= wire::kSizePrefixBytes) {
    const auto announced = std::min(load_be<std::uint32_t>(block_.get() + begin_), message_bytes_max_);
    wanted = std::max(wanted, wire::kSizePrefixBytes + announced);
  }
  if (block_bytes_ < wanted) {
    block_bytes_ = wanted + (wanted > kBlockBytesMin ? wanted / 4 : 0);
    auto larger = std::make_unique_for_overwrite<std::byte[]>(block_bytes_);
    if (unread > 0) std::memcpy(larger.get(), block_.get() + begin_, unread);
    block_ = std::move(larger);
  } else if (begin_ > 0 && unread > 0) {
    std::memmove(block_.get(), block_.get() + begin_, unread);
  }
  begin_ = 0;
  end_ = unread;
  return {block_.get() + end_, block_bytes_ - end_};
}

void Inbox::append(ByteView bytes) {
  std::ranges::copy(bytes, room(bytes.size()).data());
  filled(bytes.size());
}

std::optional<ByteView> Inbox::next() {
  const ByteView unread(block_.get() + begin_, end_ - begin_);
  if (unread.size() < wire::kSizePrefixBytes || broken_ != nullptr) return std::nullopt;
  const auto size = wire::frame_size(unread, message_bytes_max_, kResponseBytesMin);
  if (!size) broken_ = size.error().reason;
  if (!size || unread.size() - wire::kSizePrefixBytes < *size) return std::nullopt;
  begin_ += wire::kSizePrefixBytes + *size;
  return unread.subspan(wire::kSizePrefixBytes, *size);
}

bool Inbox::has_tls_alert() const {
  constexpr std::byte kAlert{21};
  constexpr std::byte kVersion{3};
  return end_ - begin_ >= 2 && block_[begin_] == kAlert && block_[begin_ + 1] == kVersion;
}

}  // namespace esc::client
