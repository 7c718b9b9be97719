// The sparse index of one segment, by offset and by time, in at most kIndexEntriesMax entries of 16
// bytes: when it is full every second entry is dropped and the interval doubles, so the cost of a
// segment in memory is bounded whatever its size, and appending never allocates.
//
// A lookup gives the position of a batch at or before the wanted one; the reader walks batch headers
// from there. Position 0 is always known and needs no entry.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/units.h"

namespace esc::store {

inline constexpr std::uint32_t kIndexEntriesMax = 256;        // limit for the active segment
inline constexpr std::uint32_t kIndexEntriesSealedMax = 128;  // limit for a sealed segment
inline constexpr std::uint32_t kIndexEntriesFresh = 32;  // initial capacity for a partition's first segment

// Returns the most entries that the index of an active segment of `segment_bytes` may have, if `partitions`
// partitions of its core have segments.
[[nodiscard]] std::uint32_t index_entries_allowed(std::uint32_t partitions, std::uint64_t segment_bytes);

struct IndexEntry {
  std::uint32_t offset_delta = 0;   // the batch's base offset minus the segment's
  std::uint32_t position = 0;       // the batch's byte position in the file
  WallMs max_timestamp_before = 0;  // largest timestamp of all earlier batches
};
static_assert(sizeof(IndexEntry) == 16);

class SegmentIndex {
 public:
  explicit SegmentIndex(std::uint32_t interval_bytes);

  // Allocates room for a total of `entries`. Not for the hot path.
  void reserve(std::uint32_t entries);
  // Adds an entry for an appended batch if it is at least one interval past the last entry. Never allocates.
  void note(const IndexEntry& batch);
  // Grows a half-full index to `entries_max`, or shrinks a larger one to it. Not for the hot path.
  void fit(std::uint32_t entries_max);
  // Shrinks the index when its segment is sealed. Not for the hot path.
  void seal();

  // Returns the last entry whose batch starts at or before `offset_delta`.
  [[nodiscard]] IndexEntry floor_offset(std::uint32_t offset_delta) const;
  // Returns the last entry before which every record is older than `timestamp`.
  [[nodiscard]] IndexEntry floor_time(WallMs timestamp) const;

  // Replaces the index with the `entries` below position `bytes`, thinned to fit. Used by recovery.
  void restore(std::span<const IndexEntry> entries, std::uint32_t interval_bytes, std::uint64_t bytes);
  [[nodiscard]] std::span<const IndexEntry> entries() const { return entries_; }
  [[nodiscard]] std::uint32_t interval_bytes() const { return interval_bytes_; }
  [[nodiscard]] std::uint32_t capacity() const { return static_cast<std::uint32_t>(entries_.capacity()); }

 private:
  void thin();
  std::vector<IndexEntry> entries_;  // ascending in every field; capacity is managed by hand
  std::uint32_t interval_bytes_;
};

// The header of a segment's `.index` file. See docs/formats/segments.md.
struct IndexFile {
  Offset base_offset;
  std::uint64_t covered_bytes = 0;  // length of the segment prefix that this index describes
  Offset next_offset;
  WallMs max_timestamp = -1;
  std::int32_t epoch_min = 0;
  std::int32_t epoch_max = 0;
  std::uint32_t interval_bytes = 0;
};
inline constexpr std::size_t kIndexFileHeaderBytes = 72;
inline constexpr std::size_t kIndexFileBytesMax =
    kIndexFileHeaderBytes + kIndexEntriesMax * sizeof(IndexEntry);

// Encodes an index file into `into` (kIndexFileBytesMax bytes) and returns the part used.
[[nodiscard]] ByteView encode_index_file(const IndexFile& header, std::span<const IndexEntry> entries,
                                         ByteSpan into);
// Decodes untrusted bytes into `header` and `entries`, which must have room for kIndexEntriesMax. Fails with
// corruption or unsupported unless they hold a valid index for `base_offset`. Trailing bytes are ignored.
[[nodiscard]] std::expected<std::span<const IndexEntry>, Errc> decode_index_file(
    ByteView bytes, Offset base_offset, IndexFile& header, std::span<IndexEntry> entries);

}  // namespace esc::store
