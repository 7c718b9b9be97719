// A Generation is one time slice of a partition's deduplication window (see window.h). It stores hashed event
// ids in commit order, with a hash index. A slice is sealed when a newer one begins.
//
// Entries take 24 bytes each and have the same layout as the slice's file. They stay in memory, in chunks,
// until the slice is sealed and written.
//
// The index has 256 open-addressing tables, each at most 3/4 full. The first byte of the hash selects the
// table. A slot consists of a 1-byte tag and an 8-byte cell, which are kept in separate arrays. The tag holds
// 8 bits of the hash. The cell holds the upper 42 bits of the hash and the entry's position in the slice.
// These 42 bits are enough to compute the slot in a larger table, so a table grows in microseconds without
// reading entries.
//
// As in Abseil's Swiss tables, a lookup compares 16 tags at once, so a miss usually touches one cache line.
// About one miss in 20 matches a tag and also reads the cell. A lookup reads the entry, which may be on disk,
// only if the cell matches too. In a full slice, about one lookup in 2^20 matches the cell of a different id.
// Storing tags and cells together, as Folly's F14 does, makes misses two to three times slower because the
// tags no longer stay in the CPU cache.
//
// One core owns the slice. Disk writes may concurrently read the chunks returned by take_unflushed().
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <memory>
#include <span>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/prefetch.h"
#include "esc/base/units.h"
#include "esc/dedup/id.h"
#include "esc/dedup/tag_group.h"

namespace esc::dedup {

// One stored id, in its file layout (little-endian, no padding).
struct Entry {
  Id id;
  std::uint32_t offset_delta = 0;  // The record's offset minus the slice's first offset.
  std::uint32_t time_delta_ms = 0;
};
inline constexpr std::size_t kEntryBytes = 24;
static_assert(sizeof(Entry) == kEntryBytes);

// The maximum number of entries in a slice. It bounds memory use, because an unsealed slice keeps all its
// entries in memory.
inline constexpr std::uint32_t kGenerationEntriesMax = 11U << 16;

// Entries in memory, contiguous as in the file.
class EntryChunk {
 public:
  static constexpr std::uint32_t kEntries = 2720;  // nearly 64 KiB
  Entry& operator[](std::uint32_t at) { return reinterpret_cast<Entry*>(bytes_)[at]; }
  const Entry& operator[](std::uint32_t at) const { return reinterpret_cast<const Entry*>(bytes_)[at]; }
  [[nodiscard]] ByteView bytes(std::uint32_t first, std::uint32_t count) const {
    return ByteView(bytes_).subspan(first * kEntryBytes, count * kEntryBytes);
  }

 private:
  alignas(Entry) std::byte bytes_[kEntries * kEntryBytes];  // uninitialized, so unused pages are not resident
};

// Entries in memory that the caller must write to a slice's file.
struct Unflushed {
  std::uint64_t generation = 0;
  std::uint64_t file_offset = 0;
  std::shared_ptr<const EntryChunk> chunk;  // keeps `bytes` alive
  ByteView bytes;
};

class Generation {
 public:
  Generation(std::uint64_t serial, Offset base_offset, WallMs base_time)
      : serial_(serial), base_offset_(base_offset), base_time_(base_time) {}

  // Returns the slice's number within its partition, starting at 1. It is part of the file name.
  [[nodiscard]] std::uint64_t serial() const { return serial_; }
  [[nodiscard]] Offset base_offset() const { return base_offset_; }
  [[nodiscard]] WallMs base_time() const { return base_time_; }
  [[nodiscard]] std::uint32_t count() const { return count_; }
  // Returns the log time of the newest entry (see base/log_time.h).
  [[nodiscard]] WallMs newest_time() const { return newest_time_; }
  // Shifts all timestamps back so that none is after `time`. This corrects for a clock that was far ahead.
  void end_by(WallMs time) {
    const WallMs ahead = std::max<WallMs>(newest_time_ - time, 0);
    newest_time_ -= ahead;
    base_time_ -= ahead;
  }
  [[nodiscard]] std::uint64_t memory_bytes() const;

  // Returns true if an entry with this offset and time can be added. Returns false if the slice is full or if
  // a delta would not fit into its 32-bit field in Entry. The caller must then start a new slice.
  [[nodiscard]] bool accepts(Offset offset, WallMs time) const;
  // Adds an id. If the slice has an expired entry for it, lookups find the new entry from now on.
  void insert(Id id, Offset offset, WallMs time);

  void prefetch(Id id) const {
    const Table& table = table_of(id);
    if (table.cells != nullptr) esc::prefetch(&table.tags[table.home(id.high)]);
  }
  void prefetch_for_insert(Id id) const {
    const Table& table = table_of(id);
    if (table.cells == nullptr) return;
    esc::prefetch(&table.tags[table.home(id.high)]);
    esc::prefetch(&table.cells[table.home(id.high)]);  // 16 cells span two cache lines
    esc::prefetch(&table.cells[table.home(id.high) + kGroup / 2]);
  }
  // Calls `try_position(position)` for each entry whose index slot matches `id`. Stops and returns true as
  // soon as a call returns true. Returns false if no call does.
  template <class F>
  bool probe(Id id, F&& try_position) const {
    const Table& table = table_of(id);
    if (table.cells == nullptr) return false;
    const std::uint64_t fragment = id.high >> kPositionBits;
    const std::uint8_t tag = tag_of(id);
    for (std::size_t at = table.home(id.high);; at = table.next(at)) {
      const TagGroup tags = table.group(at);
      for (unsigned match = tags.matching(tag); match != 0; match &= match - 1) {
        const std::uint64_t cell = table.cells[at + static_cast<unsigned>(std::countr_zero(match))];
        if (cell >> kPositionBits == fragment && try_position(position_of(cell))) return true;
      }
      if (free_cells(tags) != 0) return false;
    }
  }
  // Returns the entry, or null if it is only on disk.
  [[nodiscard]] const Entry* entry(std::uint32_t position) const {
    const std::size_t chunk = position / EntryChunk::kEntries;
    return chunks_[chunk] == nullptr ? nullptr : &(*chunks_[chunk])[position % EntryChunk::kEntries];
  }
  [[nodiscard]] Offset offset_of(const Entry& entry) const { return base_offset_ + entry.offset_delta; }
  [[nodiscard]] WallMs time_of(const Entry& entry) const { return base_time_ + entry.time_delta_ms; }

  // --- the file ----------------------------------------------------------------------------------

  [[nodiscard]] std::uint32_t flushed() const { return flushed_; }
  // Returns the CRC-32C of the flushed entries. Valid only immediately after take_unflushed() or load().
  [[nodiscard]] std::uint32_t flushed_crc() const { return crc_; }
  // Appends the unflushed entries to `out` and marks them as flushed.
  void take_unflushed(std::vector<Unflushed>& out);
  // Frees the entries. The slice must be sealed and written to its file.
  void drop_entries() {
    for (auto& chunk : chunks_) chunk.reset();
  }
  // Adds the next entries read from the file during recovery.
  void load(std::span<const Entry> entries);

 private:
  static constexpr unsigned kPositionBits = 22;
  static_assert(kGenerationEntriesMax < (1U << kPositionBits));
  static constexpr unsigned kTableBits = 8;
  static constexpr std::size_t kGroup = TagGroup::kTags;
  static constexpr std::uint8_t kFree = 0xff;

  struct Table {
    std::unique_ptr<std::uint8_t[]> tags;
    std::unique_ptr<std::uint64_t[]> cells;
    std::uint32_t used = 0;
    unsigned bits = 0;  // The table has 2^bits groups of kGroup slots each.

    [[nodiscard]] std::size_t size() const { return cells == nullptr ? 0 : kGroup << bits; }
    [[nodiscard]] std::size_t home(std::uint64_t high) const {
      return static_cast<std::size_t>(((high << kTableBits) >> 1) >> (63 - bits)) * kGroup;
    }
    [[nodiscard]] std::size_t next(std::size_t at) const { return (at + kGroup) & ((kGroup << bits) - 1); }
    [[nodiscard]] TagGroup group(std::size_t at) const { return TagGroup(&tags[at]); }
    [[nodiscard]] bool full() const { return (std::size_t{used} + 1) * 4 > size() * 3; }
    void put(std::size_t slot, std::uint64_t cell, std::uint8_t tag) {
      tags[slot] = tag;
      cells[slot] = cell;
    }
    void grow();
  };

  [[nodiscard]] const Table& table_of(Id id) const { return tables_[id.high >> (64 - kTableBits)]; }
  [[nodiscard]] static unsigned free_cells(TagGroup tags) { return tags.matching(kFree); }
  [[nodiscard]] static std::uint8_t tag_of(Id id) { return std::min<std::uint8_t>(id.low & 0xff, kFree - 1); }
  [[nodiscard]] static std::uint32_t position_of(std::uint64_t cell) {
    return static_cast<std::uint32_t>(cell & ((std::uint64_t{1} << kPositionBits) - 1));
  }
  void append(std::uint64_t high, std::uint64_t low, std::uint32_t offset_delta, std::uint32_t time_delta_ms);
  void sum_up();
  void index(Id id, std::uint32_t position);

  std::uint64_t serial_;
  Offset base_offset_;
  WallMs base_time_;
  WallMs newest_time_ = 0;
  std::uint32_t count_ = 0;
  std::array<Table, 1 << kTableBits> tables_;
  std::vector<std::shared_ptr<EntryChunk>> chunks_;
  std::uint32_t summed_ = 0;  // The number of entries that crc_ covers.
  std::uint32_t crc_ = 0;
  std::uint32_t flushed_ = 0;
};

}  // namespace esc::dedup
