// Writes committed batches from the ring to the segment files of their partitions. Private to the group.
//
// Every write delays the durable writes of the log behind it. So there are few of them, and large ones:
// batches wait in the backlog of their partition until they are a second old, or the ring needs their room. A
// full disk is waited for: what did not fit stays in the ring and is tried again. Any other failure is final.
//
// Threading: the group's core. Memory: the writes' own, made once; nothing is allocated per write.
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

namespace esc::replica {

class SegmentWriter {
 public:
  struct Options {
    RaftGroupId group;
    std::string directory;  // named in log lines
    // BatchRef::appended_ms, from the batch's greatest timestamp and the time of its log entry.
    std::function<WallMs(WallMs, WallMs)> append_time;
    // The files of a partition have got further. Neither this nor `failed` may destroy the writer.
    std::function<void(Partition&)> written;
    std::function<void(const std::string& cause)> failed;
  };
  // `ring` outlives it, and so does every partition that has something in its backlog or being written.
  SegmentWriter(FrameRing& ring, obs::LogSource log, Options options);
  ~SegmentWriter();
  SegmentWriter(const SegmentWriter&) = delete;
  SegmentWriter& operator=(const SegmentWriter&) = delete;

  // The batch at `serial` of the ring is committed: the next one of its partition, which links to it.
  void add(SegmentBacklog& backlog, std::uint64_t serial, Nanos now);
  // The partition is deleted: what is not being written yet counts as settled.
  void drop(SegmentBacklog& backlog);

  enum class Pace : std::uint8_t { lazy, urgent };
  // Begins writes, and returns how many. Urgent: whatever waits, as many at once as there can be.
  std::uint32_t do_work(Nanos now, Pace pace);

  // Everything that was added is in the files.
  [[nodiscard]] bool idle() const { return unwritten_bytes_ == 0 && in_flight() == 0; }
  [[nodiscard]] bool writing() const { return in_flight() > 0; }
  [[nodiscard]] std::uint64_t unwritten_bytes() const { return unwritten_bytes_; }
  [[nodiscard]] bool disk_full() const { return disk_full_; }

 private:
  struct Write;
  static constexpr std::size_t kWritesMax = 32;

  [[nodiscard]] std::size_t in_flight() const { return kWritesMax - free_.size(); }
  [[nodiscard]] std::uint64_t lazy_writes_max(Nanos now);
  void queue(SegmentBacklog& backlog, Nanos now);
  void begin(SegmentBacklog& backlog);
  void take_batches(SegmentBacklog& backlog, Write& write);
  [[nodiscard]] std::uint64_t behind(const SegmentBacklog& backlog, std::uint64_t serial) const;
  void end(Write& write, Errc code);
  void wait_for_space(Write& write);
  void release_batches(const Write& write, Errc code);

  FrameRing& ring_;
  obs::LogSource log_;
  Options options_;
  IntrusiveList<SegmentBacklog> waiting_;  // for their turn
  std::vector<Write> writes_;
  std::vector<Write*> free_;
  std::uint64_t unwritten_bytes_ = 0;  // of all backlogs
  bool disk_full_ = false;
  Nanos retry_at_ = 0;  // not before, when the disk was full
  Nanos now_ = 0;       // of the last do_work
};

}  // namespace esc::replica
