// Supplies the WAL with spare segments. In the background, it recycles segments that a checkpoint has
// released or creates new files, one disk operation at a time.
//
// A spare is zero-filled or recycled and has a durable header. Spares are ordered by generation (the
// segment's sequence number), and their generations are above those of all live segments. Released segments
// are processed oldest first, and each step is durable before the next begins, so a crash never leaves a hole
// in the WAL.
//
// Only the core that owns the WAL uses the pool. It does not allocate after construction.
#pragma once

#include <array>
#include <cstdint>

#include "aligned_memory.h"
#include "esc/io/disk.h"
#include "esc/logfmt/frame.h"
#include "esc/wal/log.h"
#include "file_list.h"
#include "segment.h"

namespace esc::wal {

class SegmentPool {
 public:
  struct Start {
    logfmt::LogIdentity identity;
    std::uint32_t epoch = 0;
    std::uint64_t next_number = 0;
    std::uint64_t next_generation = 0;
    std::size_t segments_max = 0;
    bool direct = true;     // spares are opened O_DIRECT|O_DSYNC
    io::FileHandle list{};  // the file list; invalid if the disk was too full to create it
  };
  SegmentPool(io::Disk& disk, const Options& options, const Start& start);
  SegmentPool(const SegmentPool&) = delete;
  SegmentPool& operator=(const SegmentPool&) = delete;

  // These functions register the segments found when the WAL is opened.
  void adopt_spare(const Segment& segment);
  void adopt_released(const Segment& segment);
  void adopt_live(const Segment& segment);  // only counted and listed

  // Returns whether the next spare exists and has room for `frame_bytes`.
  [[nodiscard]] bool next_fits(std::uint64_t frame_bytes) const {
    return !spares_.empty() && spares_.front().room() >= frame_bytes;
  }
  // Returns whether any spare has room for `frame_bytes`.
  [[nodiscard]] bool has_spare_for(std::uint64_t frame_bytes) const;
  // Sets the size of the frame that is waiting for space, or 0 if none is. The pool replaces smaller
  // segments.
  void expect(std::uint64_t frame_bytes);
  [[nodiscard]] std::size_t spares() const { return spares_.size(); }
  Segment take_spare(Nanos now);
  // Closes all files. Called when the WAL is destroyed.
  void close_all(io::Files& files);
  void release(const Segment& segment) { released_.push_back(segment); }

  // Advances the background work by at most one operation and returns the amount of work done.
  // `next_one_soon` is true if the active segment is half full or cannot hold the next frame. `durable` is
  // the WAL's durable LSN.
  std::uint32_t do_work(Nanos now, bool next_one_soon, Lsn durable);
  // Returns when do_work() next has scheduled work, or 0 if it has none.
  [[nodiscard]] Nanos wake_at() const { return wake_at_; }
  // Returns true if no spare is available or being recycled, and a full disk or bytes_max prevents creating
  // one.
  [[nodiscard]] bool starved() const;
  [[nodiscard]] Errc failure() const { return failure_; }
  [[nodiscard]] bool failed() const { return failure_ != Errc::ok; }
  // Returns true if no disk operation is in flight, even if do_work() has yet to process a result.
  [[nodiscard]] bool idle() const { return !op_submitted_ || op_done_; }
  [[nodiscard]] std::uint64_t bytes_on_disk() const { return bytes_on_disk_; }
  [[nodiscard]] std::uint64_t created() const { return created_; }
  [[nodiscard]] std::uint64_t recycled() const { return recycled_; }

 private:
  enum class Step : std::uint8_t {
    none,
    create,  // open the temporary file
    zero,    // one chunk of zeroes
    start_writeback,
    write_header,
    sync,
    close_zeroed,
    rename,
    sync_directory,
    open_direct,
    list_created,  // add the new segment to the file list before use
    recycle,       // new header on a released segment
    recycle_sync,  // only where O_DIRECT is not available
    list_dropped,  // remove a surplus segment from the file list before deleting it
    drop_close,
    drop_remove,
    drop_sync_directory,
    abandon_close,  // clean up after ENOSPC during creation
    abandon_remove,
    list_progress,  // record the durable LSN in the file list
  };

  static void on_done(io::DiskOp& op);
  bool begin(Nanos now, bool next_one_soon);
  bool begin_progress(Nanos now);
  void write_list(Step step);
  void list_written();
  [[nodiscard]] std::uint64_t new_segment_bytes() const;
  // Returns false for an oversized segment that was created for large frames that no longer occur.
  [[nodiscard]] bool is_usual(const Segment& segment) const { return segment.bytes <= new_segment_bytes(); }
  [[nodiscard]] bool may_create() const;
  void begin_create();
  void begin_recycle();
  void begin_drop(const Segment& segment);
  void advance(Nanos now);
  void advance_creation(Nanos now);
  void creation_failed(Nanos now);
  [[nodiscard]] bool fails(Errc error);
  void finish_spare();
  void submit(Step step, io::DiskOp::Kind kind);
  void submit_zeroes();
  void seal_header();
  void format_path(std::array<char, 4096>& into, std::uint64_t number, const char* suffix) const;
  [[nodiscard]] std::uint64_t target(Nanos now) const;

  io::Disk& disk_;
  const Options& options_;
  Start start_;
  SegmentQueue spares_;
  SegmentQueue released_;
  FileList list_;
  Lsn durable_;
  Nanos next_progress_at_ = 0;

  io::DiskOp op_;
  bool op_submitted_ = false;  // from submit() until its result was taken by do_work
  bool op_done_ = false;
  Step step_ = Step::none;
  Segment work_;
  std::uint64_t zeroed_bytes_ = 0;
  AlignedMemory header_block_;
  AlignedMemory zeros_;
  std::array<struct iovec, 16> zero_pieces_{};
  std::array<char, 4096> path_{};
  std::array<char, 4096> path2_{};

  std::uint64_t expected_bytes_ = 0;  // size of the frame that is waiting for space
  std::uint64_t longest_bytes_ = 0;   // largest recent frame that exceeded the normal segment size
  bool disk_full_ = false;
  Errc failure_ = Errc::ok;
  Nanos retry_at_ = 0;
  Nanos wake_at_ = 0;
  Nanos next_chunk_at_ = 0;
  Nanos zero_chunk_interval_ = kMillisecond;
  Nanos last_taken_at_ = 0;
  std::uint32_t fast_target_ = 0;  // spares wanted while consumption is fast
  std::uint64_t bytes_on_disk_ = 0;
  std::uint64_t created_ = 0;
  std::uint64_t recycled_ = 0;
};

}  // namespace esc::wal
