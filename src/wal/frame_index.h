// An in-memory index from Raft log indexes to WAL frames. Records of superseded frames are removed, so the
// records are sorted by both LSN and index.
//
// A record takes 40 bytes and a frame at least 4 KiB, so 1 GiB of WAL needs at most 10 MiB. The constructor
// reserves the address space. Freed chunks are reused first, so resident memory follows the peak frame count.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "esc/base/assert.h"
#include "esc/base/ids.h"

namespace esc::wal {

struct FrameRecord {
  Index first_index;  // the frame's entries end before the next record's first_index
  Lsn lsn;
  Term term;
  std::uint64_t generation;  // the segment's generation
  std::uint32_t block;       // block number within the segment
  std::uint32_t payload_bytes;
};
static_assert(sizeof(FrameRecord) == 40);

// A double-ended queue whose positions stay valid: the oldest record is at begin(), which only grows.
class FrameIndex {
 public:
  explicit FrameIndex(std::size_t capacity)
      : chunk_count_((capacity + kChunk - 1) / kChunk + 1),
        records_(std::make_unique_for_overwrite<Slot[]>(chunk_count_ * kChunk)),
        chunk_of_(chunk_count_) {
    free_.reserve(chunk_count_);
    for (std::size_t chunk = chunk_count_; chunk > 0; --chunk) free_.push_back(chunk - 1);
  }

  [[nodiscard]] bool empty() const { return begin_ == end_; }
  [[nodiscard]] std::uint64_t begin() const { return begin_; }
  [[nodiscard]] std::uint64_t end() const { return end_; }
  [[nodiscard]] const FrameRecord& at(std::uint64_t position) const {
    ESC_ASSERT(position >= begin_);
    ESC_ASSERT(position < end_);
    return slot(position).record;
  }
  [[nodiscard]] const FrameRecord& front() const { return at(begin_); }
  [[nodiscard]] const FrameRecord& back() const { return at(end_ - 1); }

  void push_back(const FrameRecord& record) {
    if (end_ % kChunk == 0 || empty()) {
      ESC_ASSERT_MSG(!free_.empty(), "more frames than blocks on disk");
      chunk_of_[end_ / kChunk % chunk_count_] = free_.back();
      free_.pop_back();
    }
    slot(end_).record = record;
    ++end_;
  }
  // Removes the frames that start at or after `first_index`. A frame that starts earlier is kept.
  void drop_from(Index first_index) {
    while (!empty() && back().first_index >= first_index) {
      --end_;
      if (end_ % kChunk == 0 || empty()) give_back(end_);
    }
  }
  // Removes the frames of released segments.
  void drop_through_generation(std::uint64_t generation) {
    while (!empty() && front().generation <= generation) {
      ++begin_;
      if (begin_ % kChunk == 0 || empty()) give_back(begin_ - 1);
    }
  }
  void clear() { drop_from(Index{0}); }

  // Returns the position of the last frame that starts at or before `index`. Such a frame must exist.
  [[nodiscard]] std::uint64_t find(Index index) const {
    ESC_ASSERT(!empty());
    ESC_ASSERT(front().first_index <= index);
    std::uint64_t low = begin_;
    std::uint64_t high = end_;
    while (high - low > 1) {
      const std::uint64_t middle = low + (high - low) / 2;
      (at(middle).first_index <= index ? low : high) = middle;
    }
    return low;
  }

 private:
  union Slot {  // not initialized: pages are touched when used
    Slot() {}
    FrameRecord record;
  };
  static constexpr std::size_t kChunk = 1024;

  [[nodiscard]] Slot& slot(std::uint64_t position) const {
    return records_[chunk_of_[position / kChunk % chunk_count_] * kChunk + position % kChunk];
  }
  void give_back(std::uint64_t position) { free_.push_back(chunk_of_[position / kChunk % chunk_count_]); }

  std::size_t chunk_count_;
  std::unique_ptr<Slot[]> records_;
  std::vector<std::size_t> chunk_of_;
  std::vector<std::size_t> free_;
  std::uint64_t begin_ = 0;
  std::uint64_t end_ = 0;
};

}  // namespace esc::wal
