#include "batch_rebuilder.h"

#include <algorithm>

namespace esc::wire {

bool RawRecord::take(ByteView& rest) {
  const auto length = take_varint(rest);
  if (!length || *length < 1 || static_cast<std::size_t>(*length) > rest.size()) return false;
  ByteView body = rest.first(static_cast<std::size_t>(*length));
  rest = rest.subspan(body.size());
  attributes = body[0];
  body = body.subspan(1);
  const auto timestamp = take_varlong(body);
  if (!timestamp) return false;
  const auto offset = take_varint(body);
  if (!offset) return false;
  timestamp_delta = *timestamp;
  offset_delta = *offset;
  after = body;
  return true;
}

std::size_t RawRecord::body_bytes() const {
  return 1 + varint_bytes(timestamp_delta) + varint_bytes(offset_delta) + after.size();
}

std::size_t RawRecord::bytes() const {
  const std::size_t body = body_bytes();
  return varint_bytes(static_cast<std::int64_t>(body)) + body;
}

std::byte* RawRecord::put(std::byte* to) const {
  to = put_varint(to, static_cast<std::int64_t>(body_bytes()));
  *to++ = attributes;
  to = put_varint(to, timestamp_delta);
  to = put_varint(to, offset_delta);
  if (!after.empty()) std::memcpy(to, after.data(), after.size());
  return to + after.size();
}

bool Kept::add(const RawRecord& record, ByteSpan to) {
  if (to.size() - bytes < record.bytes()) return false;
  bytes = static_cast<std::size_t>(record.put(to.data() + bytes) - to.data());
  max_timestamp_delta = std::max(max_timestamp_delta, record.timestamp_delta);
  ++records;
  return true;
}

}  // namespace esc::wire
