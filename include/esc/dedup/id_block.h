// The trailer that follows a record batch in its WAL entry if the topic uses deduplication. It holds each
// record's hashed event id and the time and size limits of the deduplication window that the leader used.
// Followers and WAL replay can therefore build the same state without decompressing the batch or looking up
// topic settings.
//
//   body := batch, zero padding to a multiple of 8, Id[records], [u32[records]], window_ms i64, bytes_max u64
//
// The u32 values are the offset deltas of the records. They are present only if the batch has fewer records
// than offsets. Integers are little-endian. A record without an event id has 16 zero bytes. An IdBlock points
// into the entry.
#pragma once

#include <cstring>
#include <optional>
#include <span>

#include "esc/base/bytes.h"
#include "esc/dedup/window.h"

namespace esc::dedup {

inline constexpr std::size_t kIdBlockAlignment = 8;

// The ids of a batch must fit in one WAL frame together with it.
inline constexpr std::size_t kBatchRecordsMax = 65'536;

[[nodiscard]] constexpr std::size_t id_block_bytes(std::size_t records, bool has_gaps) {
  return records * (sizeof(Id) + (has_gaps ? sizeof(std::uint32_t) : 0)) + 2 * sizeof(std::uint64_t);
}
// Returns the size of the entry body, including the batch, padding and trailer.
[[nodiscard]] constexpr std::size_t body_bytes_with_ids(std::size_t batch_bytes, std::size_t records,
                                                        bool has_gaps = false) {
  return static_cast<std::size_t>(align_up(batch_bytes, kIdBlockAlignment)) +
         id_block_bytes(records, has_gaps);
}

class IdBlock {
 public:
  // Writes the padding and trailer after the batch, which is already at the start of `body`.
  static void write(ByteSpan body, std::size_t batch_bytes, std::span<const Id> ids, const Limits& limits,
                    std::span<const std::uint32_t> deltas = {});
  // Parses the trailer. Returns nullopt if `body` has no valid trailer for `records` records.
  [[nodiscard]] static std::optional<IdBlock> read(ByteView body, std::size_t batch_bytes,
                                                   std::size_t records, bool has_gaps = false);

  [[nodiscard]] std::size_t size() const { return ids_.size() / sizeof(Id); }
  [[nodiscard]] Id id(std::size_t record) const {
    Id id;
    std::memcpy(&id, ids_.data() + record * sizeof(Id), sizeof id);
    return id;
  }
  [[nodiscard]] std::int64_t offset_delta(std::size_t record) const {
    if (deltas_.empty()) return static_cast<std::int64_t>(record);
    return load_le<std::uint32_t>(deltas_.data() + record * sizeof(std::uint32_t));
  }
  [[nodiscard]] const Limits& limits() const { return limits_; }

 private:
  ByteView ids_;
  ByteView deltas_;
  Limits limits_;
};

}  // namespace esc::dedup
