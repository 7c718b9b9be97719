#include "esc/peer/service_queue.h"

#include <cstring>
#include <span>

#include "esc/base/units.h"

namespace esc::peer {
namespace {

constexpr std::size_t kReusedBytesMax = 64 * kKiB;

void discard(std::vector<std::byte>& buffer) {
  buffer.clear();
  if (buffer.capacity() > kReusedBytesMax) buffer.shrink_to_fit();
}

}  // namespace

bool ServiceQueue::push(Service service, ByteView payload) {
  const Header header{.service = service, .payload_bytes = payload.size()};
  if (sizeof header + payload.size() > (capacity_ - waiting_bytes()) / 2) return false;
  for (const ByteView part : {ByteView(std::as_bytes(std::span(&header, 1))), payload})
    newer_.insert(newer_.end(), part.begin(), part.end());
  return true;
}

std::optional<ServiceQueue::Message> ServiceQueue::take() {
  if (older_.empty()) older_.swap(newer_);
  if (taken_ == older_.size()) return std::nullopt;
  Header header;
  std::memcpy(&header, &older_[taken_], sizeof header);
  const ByteView payload = ByteView(older_).subspan(taken_ + sizeof header, header.payload_bytes);
  taken_ += sizeof header + payload.size();
  return Message{.service = header.service, .payload = payload};
}

void ServiceQueue::sent() {
  if (taken_ < older_.size()) return;
  taken_ = 0;
  discard(older_);
}

void ServiceQueue::clear() {
  taken_ = 0;
  discard(older_);
  discard(newer_);
}

}  // namespace esc::peer
