// The in-memory state of one partition segment file, and the blocking functions that rebuild it at startup.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>

#include "batch_header.h"
#include "direct_blocks.h"
#include "file_cache.h"
#include "segment_index.h"

namespace esc::store {

// The properties of a segment that the roll rules depend on.
struct Extent {
  Offset base;
  std::uint64_t bytes = 0;
  WallMs first_timestamp = -1;  // maximum timestamp of the first batch, or -1 if unknown
};

struct Segment {
  Segment(FileCache& open_files, std::uint64_t segment_number, const std::string& directory, SegmentName name,
          std::uint32_t index_interval)
      : cache(open_files),
        number(segment_number),
        base(name.base),
        next(name.base),
        index(index_interval),
        file(directory, name, false),
        direct_file(directory, name, true) {}
  Segment(const Segment&) = delete;
  Segment& operator=(const Segment&) = delete;
  // No operation may be using the segment, unless a simulated crash has discarded all pending I/O.
  ~Segment() {
    cache.forget(file);
    cache.forget(direct_file);
  }

  FileCache& cache;
  const std::uint64_t number;  // never reused by this core
  const Offset base;
  // These fields describe the published batches, which are the ones visible to readers.
  Offset next;  // one past the last offset
  std::uint64_t bytes = 0;
  WallMs max_timestamp = -1;
  WallMs first_timestamp = -1;  // see Extent
  WallMs appended_ms = -1;      // see PartitionState::Segment
  WallMs written_ms = -1;
  // Leader epochs are outside the batch CRC; a batch whose epoch is outside these is damaged.
  std::int32_t epoch_min = std::numeric_limits<std::int32_t>::max();
  std::int32_t epoch_max = std::numeric_limits<std::int32_t>::min();
  SegmentIndex index;

  CachedFile file;
  CachedFile direct_file;    // the same file opened with O_DIRECT
  DirectBlocks::Block tail;  // copy of the partial block that ends at `tail_end`, or null
  std::uint64_t tail_end = 0;
  std::uint64_t allocated_bytes = 0;  // end of the preallocated space; UINT64_MAX if preallocation failed
  bool sealed = false;
  bool dirty = false;                  // written since the last sync began
  bool syncing = false;                // the running sync covers it
  bool tail_unknown = false;           // the file may have trailing bytes, which sealing truncates
  bool index_saved = false;            // the sealed segment's final index was saved
  bool unnamed = false;                // dropped before the latest checkpoint began
  bool released = false;               // dropped and no longer in the durable checkpoint
  std::uint32_t users = 0;             // operations that hold a pointer to it
  std::uint64_t write_back_bytes = 0;  // writeback has been requested up to here
  std::uint64_t uncached_bytes = 0;    // page cache eviction has been requested up to here
  std::uint64_t index_saved_bytes = 0;
  // The latest range of offsets that a consumer read sequentially with O_DIRECT.
  Offset read_from{0};
  Offset read_until{0};

  [[nodiscard]] std::uint32_t generation() const { return file.name.generation; }
  [[nodiscard]] std::string path(const char* suffix) const {
    return segment_path(file.directory, file.name, suffix);
  }
  // Returns the descriptor with unsynced writes, which is the one that receives writeback errors.
  [[nodiscard]] CachedFile& written_file() { return file.kept ? file : direct_file; }
  // Returns `max_timestamp` in log time. A timestamp after the append may include the steps of the clock.
  [[nodiscard]] WallMs newest_time(WallMs clock_steps_ms) const {
    if (written_ms < 0 || max_timestamp <= written_ms) return max_timestamp;
    return std::max(written_ms, max_timestamp - clock_steps_ms);
  }
  [[nodiscard]] Extent extent() const { return {base, bytes, first_timestamp}; }
  // Publishes one more batch at the end.
  void add(const BatchHeader& batch);
  [[nodiscard]] bool epoch_plausible(std::int32_t epoch) const {
    return epoch >= epoch_min && epoch <= epoch_max;
  }
  [[nodiscard]] IndexFile index_file() const;
};

// Reads the batches between positions segment.bytes and `bytes`, verifies their offsets and CRCs, and adds
// them to the segment. This call blocks. An error gives the file and position.
[[nodiscard]] Status scan_segment(io::Files& files, io::FileHandle file, Segment& segment,
                                  std::uint64_t bytes);

// Loads the part of the `.index` file that covers the first `bytes` of the segment, and advances the
// segment's state to where scan_segment() must continue. A missing or invalid index leaves the segment empty.
// Returns true if the index covers exactly `bytes`. This call blocks.
bool load_index(io::Files& files, Segment& segment, std::uint64_t bytes);

}  // namespace esc::store
