// The layout of Raft log entries in the payload of a WAL frame (one checksummed write). The WAL, the replica
// and the peer protocol all use this layout.
//
//   payload := entry*            entry := EntryHeader, body[size], zero padding to a multiple of 8
//
// Integers are little-endian. The entries of a frame have consecutive indexes and the frame's term. This code
// performs no I/O or allocation. See docs/formats/wal.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <type_traits>

#include "esc/base/assert.h"
#include "esc/base/bytes.h"
#include "esc/base/feature_level.h"
#include "esc/base/ids.h"

namespace esc::logfmt {

inline constexpr std::uint32_t kEntryAlignment = 8;

// Values are on disk and on the wire: never renumber.
enum class EntryKind : std::uint8_t {
  none = 0,              // never written; an all-zero header is not an entry
  noop = 1,              // the first entry of a leader's term; empty body
  batch = 2,             // one Kafka record batch, with its offset and leader epoch filled in
  partition_create = 3,  //
  partition_delete = 4,  //
  partition_config = 5,  // changes the settings for rolling a partition's segments
  metadata = 6,          // a cluster metadata command (Raft group 0 only)
  log_start = 7,         // moves a partition's log start offset
  configuration = 8,     // members of the Raft group (raft::Configuration)
  coordinator = 9,       // a consumer group coordinator command
  producer_ids = 10,     // allocates a block of producer ids
  // Advances an idempotent producer's sequence number without storing records. It replaces a batch whose
  // records were all removed as duplicates.
  sequence = 11,
  level = 12,             // sets the feature level (u16) from this entry on
  branch = 13,            // begins or ends a transaction's writes in this Raft group
  transactional_id = 14,  // a transaction coordinator command
  split = 15,             // passes partitions to a new Raft group
  mirror_mark = 16,       // replaces the mirror state of a partition
  catalog_fence = 17,     // the fence (u64) that the catalog of a replica's node needs in order to serve
};
inline constexpr std::uint8_t kEntryKindMax = 17;

// Returns the feature level that introduced `kind`, or a level above kFeatureLevelMax for an unknown kind.
[[nodiscard]] constexpr FeatureLevel since(EntryKind kind) {
  if (kind <= EntryKind::sequence) return kFeatureLevelFirst;
  if (kind == EntryKind::level) return FeatureLevel(2);
  if (kind <= EntryKind::transactional_id) return FeatureLevel(3);
  if (kind <= EntryKind::mirror_mark) return FeatureLevel(4);
  return kind == EntryKind::catalog_fence ? kLevelOfFences : kFeatureLevelMax.next();
}

// This bit of EntryHeader::flags means that the body has a block of event ids after the record batch. An
// event id identifies a record for deduplication (see esc/dedup/id_block.h).
inline constexpr std::uint8_t kEntryHasIds = 0x01;
// This bit means that the timestamp includes a downtime that may be a wrong clock. It is written at every
// feature level, because earlier releases ignore it.
inline constexpr std::uint8_t kEntryTimeInDoubt = 0x02;

struct EntryHeader {
  std::uint32_t size = 0;  // bytes of body, unpadded
  EntryKind kind = EntryKind::none;
  std::uint8_t flags = 0;
  // In a no-op entry, this is the highest feature level that the leader supports. A stored 0 stands for
  // feature level 1.
  std::uint16_t level_max = 0;
  std::uint32_t partition = 0;  // the PartitionId; 0 if the entry is not about a partition
  std::uint32_t dropped = 0;    // in a batch, the number of records removed as duplicates
  std::uint64_t index = 0;      // Raft log index
  // The leader's wall-clock time when it appended the entry. Code that applies the entry must use this time
  // instead of the local clock, so that all replicas reach the same state.
  std::int64_t timestamp_ms = 0;
};
inline constexpr std::uint32_t kEntryHeaderBytes = 32;
static_assert(sizeof(EntryHeader) == kEntryHeaderBytes);
static_assert(offsetof(EntryHeader, kind) == 4);
static_assert(offsetof(EntryHeader, partition) == 8);
static_assert(offsetof(EntryHeader, dropped) == 12);
static_assert(offsetof(EntryHeader, index) == 16);
static_assert(offsetof(EntryHeader, timestamp_ms) == 24);
static_assert(std::is_trivially_copyable_v<EntryHeader>);
static_assert(kEntryHeaderBytes % kEntryAlignment == 0);

// Returns the size of an entry with a body of `body_bytes`, including header and padding.
[[nodiscard]] constexpr std::uint64_t entry_bytes(std::uint64_t body_bytes) {
  return kEntryHeaderBytes + align_up(body_bytes, kEntryAlignment);
}

inline void store_entry_header(std::byte* to, const EntryHeader& header) {
  std::memcpy(to, &header, sizeof header);
}

// Zeroes the padding after the entry's body of `body_bytes` bytes.
inline void zero_entry_padding(std::byte* entry, std::uint32_t body_bytes) {
  const std::uint64_t used = std::uint64_t{kEntryHeaderBytes} + body_bytes;
  std::memset(entry + used, 0, entry_bytes(body_bytes) - used);
}

// One entry as read from a payload; `body` points into it.
struct EntryView {
  EntryHeader header;
  ByteView body;
  std::size_t position = 0;  // byte position of the header in the payload
};

// Iterates over the entries of a frame's payload. It never reads out of bounds, even if the payload is
// malformed. It also returns entries of unknown kinds.
//
//   EntryReader reader(payload);
//   while (auto entry = reader.next()) ...
//   if (reader.malformed()) ...
class EntryReader {
 public:
  explicit EntryReader(ByteView payload) : payload_(payload) {}

  // Returns the next entry, or nullopt at the end of the payload or at a malformed entry.
  [[nodiscard]] std::optional<EntryView> next() {
    if (malformed_ || position_ == payload_.size()) return std::nullopt;
    const std::size_t left = payload_.size() - position_;
    if (left < kEntryHeaderBytes) return reject();
    EntryView view;
    std::memcpy(&view.header, payload_.data() + position_, sizeof view.header);
    if (view.header.kind == EntryKind::none) return reject();
    if (entry_bytes(view.header.size) > left) return reject();
    view.position = position_;
    view.body = payload_.subspan(position_ + kEntryHeaderBytes, view.header.size);
    position_ += static_cast<std::size_t>(entry_bytes(view.header.size));
    return view;
  }
  // Returns true if next() stopped at a malformed entry, which is at position().
  [[nodiscard]] bool malformed() const { return malformed_; }
  [[nodiscard]] std::size_t position() const { return position_; }

 private:
  std::optional<EntryView> reject() {
    malformed_ = true;
    return std::nullopt;
  }

  ByteView payload_;
  std::size_t position_ = 0;
  bool malformed_ = false;
};

}  // namespace esc::logfmt
