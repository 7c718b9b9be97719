// The trailer that follows a record batch in its WAL entry if the topic uses deduplication. It holds each
// record's hashed event id and the time and size limits of the deduplication window that the leader used.
// Followers and WAL replay can therefore build the same state without decompressing the batch or looking up
// topic settings.
//
//   body := batch, zero padding to a multiple of 8, Id[records], window_ms i64, bytes_max u64
//
// Integers are little-endian. A record without an event id has 16 zero bytes. An IdBlock points into the
// entry.
#pragma once

#include <cstring>
#include <optional>
#include <span>

#include "esc/base/bytes.h"
#include "esc/dedup/window.h"

namespace esc::dedup {

inline constexpr std::size_t kIdBlockAlignment = 8;

[[nodiscard]] constexpr std::size_t id_block_bytes(std::size_t records) {
  return records * sizeof(Id) + 2 * sizeof(std::uint64_t);
}
// Returns the size of the entry body, including the batch, padding and trailer.
[[nodiscard]] constexpr std::size_t body_bytes_with_ids(std::size_t batch_bytes, std::size_t records) {
  return static_cast<std::size_t>(align_up(batch_bytes, kIdBlockAlignment)) + id_block_bytes(records);
}

class IdBlock {
 public:
  // Writes the padding and trailer after the batch, which is already at the start of `body`.
  static void write(ByteSpan body, std::size_t batch_bytes, std::span<const Id> ids, const Limits& limits);
  // Parses the trailer. Returns nullopt if `body` has no valid trailer for `records` records.
  [[nodiscard]] static std::optional<IdBlock> read(ByteView body, std::size_t batch_bytes,
                                                   std::size_t records);

  [[nodiscard]] std::size_t size() const { return ids_.size() / sizeof(Id); }
  [[nodiscard]] Id id(std::size_t record) const {
    Id id;
    std::memcpy(&id, ids_.data() + record * sizeof(Id), sizeof id);
    return id;
  }
  [[nodiscard]] const Limits& limits() const { return limits_; }

 private:
  ByteView ids_;
  Limits limits_;
};

}  // namespace esc::dedup
