// The implementation of store::Resources, which the partition logs of one core share.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>

#include "direct_blocks.h"
#include "esc/store/resources.h"
#include "file_cache.h"

namespace esc::store {

// A direct-mapped cache from (segment, offset) to the file position where a previous read ended. An entry may
// be evicted at any time but is never stale, because visible bytes never change and segment numbers are not
// reused.
class ReadPositions {
 public:
  explicit ReadPositions(std::uint32_t count);
  [[nodiscard]] bool find(std::uint64_t segment, Offset offset, std::uint64_t& position) const;
  void remember(std::uint64_t segment, Offset offset, std::uint64_t position);

 private:
  struct Slot {
    std::uint64_t segment = 0;  // 0 if the slot is empty
    std::int64_t offset = 0;
    std::uint64_t position = 0;
  };
  [[nodiscard]] Slot& slot(std::uint64_t segment, Offset offset) const;
  std::unique_ptr<Slot[]> slots_;
  std::uint64_t mask_;
};

// A FIFO queue of operations, linked through their `next` field.
template <class Op>
class Waiting {
 public:
  [[nodiscard]] bool empty() const { return first_ == nullptr; }
  [[nodiscard]] Op& front() { return *first_; }
  void push(Op& op) {
    op.next = nullptr;
    (first_ == nullptr ? first_ : last_->next) = &op;
    last_ = &op;
  }
  Op& pop() { return *std::exchange(first_, first_->next); }

 private:
  Op* first_ = nullptr;
  Op* last_ = nullptr;  // valid only if the queue is not empty
};

class CoreResources final : public Resources {
 public:
  CoreResources(io::Disk& disk, io::Files* files, const ResourceLimits& limits);
  [[nodiscard]] const ResourceStats& stats() const override { return stats_; }
  void scale_read_limit(std::uint32_t factor) override { read_factor_ = factor; }

  // take_pieces() assigns an iovec array to `op.pieces`. If it returns false, the append is queued and
  // `resume(op)` is called once it has an array.
  void (*resume)(AppendOp& op) = nullptr;
  [[nodiscard]] bool take_pieces(AppendOp& op);
  void return_pieces(AppendOp& op);  // resumes queued appends

  // Reads are split into pieces and scheduled round-robin. If may_read() returns false, the read is queued
  // and `resume_read(op)` is called when it may proceed.
  void (*resume_read)(ReadOp& op) = nullptr;
  [[nodiscard]] bool may_read(ReadOp& op);
  // Reserves and returns the number of bytes to read now, at most `wanted`. Both are multiples of
  // `alignment`.
  [[nodiscard]] std::uint64_t begin_piece(std::uint64_t wanted, std::uint64_t alignment);
  void end_piece(std::uint64_t bytes);  // resumes queued reads

  // Returns false if a compaction is running. Only one runs per core, to limit memory use.
  [[nodiscard]] bool begin_compaction() { return !std::exchange(compacting_, true); }
  void end_compaction() { compacting_ = false; }
  [[nodiscard]] std::uint64_t next_segment_number() { return ++segment_number_; }
  // Returns the number of partition logs that have had a segment. LogFiles maintains it.
  [[nodiscard]] std::uint32_t& indexed_logs() { return indexed_logs_; }
  [[nodiscard]] FileCache& files() { return cache_; }
  [[nodiscard]] DirectBlocks& direct_blocks() { return direct_blocks_; }
  // Returns true if the file system has rejected O_DIRECT.
  [[nodiscard]] bool direct_rejected() const { return direct_rejected_; }
  void reject_direct() { direct_rejected_ = true; }
  [[nodiscard]] ReadPositions& positions() { return positions_; }
  [[nodiscard]] ResourceStats& counters() { return stats_; }

 private:
  [[nodiscard]] bool give_pieces(AppendOp& op);
  [[nodiscard]] std::uint64_t read_bytes_max() const {
    return std::max(read_factor_ * read_bytes_min_, append_bytes_);
  }

  ResourceStats stats_;
  FileCache cache_;
  ReadPositions positions_;
  DirectBlocks direct_blocks_;
  std::unique_ptr<struct iovec[]> pieces_;
  std::unique_ptr<struct iovec*[]> free_pieces_;
  std::uint32_t free_count_ = 0;
  const std::uint64_t append_bytes_max_;
  std::uint64_t append_bytes_ = 0;  // in flight
  Waiting<AppendOp> appends_;
  const std::uint64_t read_bytes_min_;
  std::uint32_t read_factor_ = 1;
  std::uint64_t read_bytes_ = 0;  // in flight
  Waiting<ReadOp> reads_;
  std::uint64_t segment_number_ = 0;
  std::uint32_t indexed_logs_ = 0;
  bool compacting_ = false;
  bool direct_rejected_ = false;
};

}  // namespace esc::store
