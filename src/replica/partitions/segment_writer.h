// Writes committed batches from the frame ring (the memory buffer that holds the newest Raft log entries) to
// the segment files of their partitions.
//
// Writing to a segment can delay the WAL, so this class combines batches into a few large writes. Batches
// wait in their partition's backlog for one second or until the ring needs the space. Small backlogs
// can be deferred for longer (decision 0052). If the disk is full, the batches stay in the ring and the write
// is retried. Any other failure is fatal.
//
// Threading: the Raft group's CPU core. Memory: all write operations are preallocated.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/intrusive_list.h"
#include "esc/obs/log.h"
#include "esc/replica/frame_ring.h"
#include "esc/replica/partition.h"
#include "partition_activity.h"

namespace esc::replica {

class SegmentWriter {
 public:
  struct Options {
    RaftGroupId group;
    std::string directory;  // used only in server log messages
    // Sets the batch's append and write times, given the time of its Raft log entry.
    std::function<void(store::BatchRef&, WallMs)> set_times;
    // Called after each successful write. Neither this nor `failed` may destroy the writer.
    std::function<void(Partition&)> written;
    std::function<void(const std::string& cause)> failed;
  };
  // `ring` and every partition with unwritten batches must outlive the writer.
  SegmentWriter(FrameRing& ring, obs::LogSource log, PartitionActivity activity, Options options);
  ~SegmentWriter();
  SegmentWriter(const SegmentWriter&) = delete;
  SegmentWriter& operator=(const SegmentWriter&) = delete;

  // Adds a committed batch to `backlog`. `serial` is the batch's serial number in the ring. The batches of a
  // partition must be added in order and without gaps.
  void add(SegmentBacklog& backlog, std::uint64_t serial, Nanos now);
  // Discards the backlog of a deleted partition. The ring may then reclaim the batches that are not being
  // written.
  void drop(SegmentBacklog& backlog);

  enum class Pace : std::uint8_t {
    deferring,  // like `lazy`, but small backlogs wait for up to PartitionActivity::delay_max()
    lazy,       // backlogs wait for one second or until the ring needs the space
    urgent,     // backlogs are written at once, with maximum concurrency
  };
  // Starts writes and returns their number.
  std::uint32_t do_work(Nanos now, Pace pace);

  // Returns true if all added batches are in the files.
  [[nodiscard]] bool idle() const { return unwritten_bytes_ == 0 && in_flight() == 0; }
  [[nodiscard]] bool writing() const { return in_flight() > 0; }
  [[nodiscard]] std::uint64_t unwritten_bytes() const { return unwritten_bytes_; }
  [[nodiscard]] bool disk_full() const { return disk_full_; }
  // Returns true until all deferred backlogs are in the files.
  [[nodiscard]] bool has_deferred() const { return !deferred_.empty() || deferred_in_flight_ > 0; }
  [[nodiscard]] PartitionActivity& activity() { return activity_; }

 private:
  struct Write;
  static constexpr std::size_t kWritesMax = 32;

  [[nodiscard]] std::size_t in_flight() const { return kWritesMax - free_.size(); }
  void defer_small_backlogs();
  [[nodiscard]] std::uint64_t held_percent_max() const;
  [[nodiscard]] std::uint64_t writes_for_ring_space();
  [[nodiscard]] bool deferred_is_due(Pace pace);
  std::uint32_t write_from(IntrusiveList<SegmentBacklog>& backlogs, std::uint64_t writes_max);
  void queue(SegmentBacklog& backlog, Nanos now);
  void begin(SegmentBacklog& backlog);
  void take_batches(SegmentBacklog& backlog, Write& write);
  [[nodiscard]] std::uint64_t behind(const SegmentBacklog& backlog, std::uint64_t serial) const;
  void end(Write& write, Errc code);
  void wait_for_space(Write& write);
  void release_batches(const Write& write, Errc code);

  FrameRing& ring_;
  obs::LogSource log_;
  PartitionActivity activity_;
  Options options_;
  IntrusiveList<SegmentBacklog> waiting_;   // backlogs queued for writing
  IntrusiveList<SegmentBacklog> deferred_;  // small backlogs that have left `waiting_`, oldest first
  std::vector<Write> writes_;
  std::vector<Write*> free_;
  std::uint64_t unwritten_bytes_ = 0;  // total over all backlogs
  std::uint32_t deferred_in_flight_ = 0;
  bool disk_full_ = false;
  Nanos retry_at_ = 0;  // earliest retry after a full disk
  Nanos now_ = 0;       // time of the last do_work()
};

}  // namespace esc::replica
