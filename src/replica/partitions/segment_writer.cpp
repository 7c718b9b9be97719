#include "segment_writer.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace esc::replica {
namespace {

// Many partitions share a Raft group. Delaying their batches results in fewer, larger writes.
constexpr Nanos kWriteAfter = kSecond;
// Writing starts early when unwritten batches occupy this percentage of the ring.
constexpr std::uint64_t kWaitingPercent = 50;
// The same threshold for the span of the ring from the oldest unwritten entry. With many interleaved
// partitions, that span is twice the unwritten bytes, so this threshold is reached first.
constexpr std::uint64_t kHeldPercent = 80;
// Segment writes delay WAL writes. Allow one in flight, plus one for each step of this size above a
// threshold.
constexpr std::uint64_t kPercentPerWrite = 3;
constexpr Nanos kRetryAfterNoSpace = 250 * kMillisecond;
constexpr std::uint64_t kBytesPerWrite = 1 * kMiB;
// Only backlogs below this size are deferred.
constexpr std::uint64_t kDeferredBytesMax = 64 * kKiB;
// Retention sees only the segment files. With limits below these, deferral would delay it noticeably.
constexpr std::int64_t kShortRetentionMs = 3'600'000;
constexpr std::int64_t kSmallRetentionBytes = 16 * kMiB;
// Writes below kBurstBytesMax only copy to the page cache, and cost less than waking a kernel worker and the
// event loop. With many partitions, this number of further writes may therefore start together with one.
constexpr std::uint64_t kBurstWrites = 15;
constexpr std::uint64_t kBurstBytesMax = store::Options().direct_bytes_min;

bool is_deferrable(const SegmentBacklog& backlog) {
  const Retention& limits = backlog.partition.retention();
  return backlog.bytes < kDeferredBytesMax && !backlog.partition.compaction() &&
         (limits.ms < 0 || limits.ms >= kShortRetentionMs) &&
         (limits.bytes < 0 || limits.bytes >= kSmallRetentionBytes);
}

// Inserts `backlog` before the first backlog that begins with a newer batch.
void insert_by_age(IntrusiveList<SegmentBacklog>& backlogs, SegmentBacklog& backlog) {
  IntrusiveList<SegmentBacklog> older;
  while (!backlogs.empty() && backlogs.front().first < backlog.first) older.push_front(backlogs.pop_front());
  backlogs.push_front(backlog);
  while (!older.empty()) backlogs.push_front(older.pop_front());
}

}  // namespace

// One vectored write of batches to a partition's segment file.
struct SegmentWriter::Write {
  SegmentWriter* writer = nullptr;
  SegmentBacklog* backlog = nullptr;  // null if the partition was deleted meanwhile
  store::AppendOp append;
  std::array<store::BatchRef, store::kAppendBatchesMax> batches;
  std::array<std::uint64_t, store::kAppendBatchesMax> serials;  // the batches' ring entries
  std::size_t count = 0;
  std::uint64_t bytes = 0;
  bool deferred = false;  // the backlog was deferred
};

SegmentWriter::SegmentWriter(FrameRing& ring, obs::LogSource log, PartitionActivity activity, Options options)
    : ring_(ring), log_(log), activity_(activity), options_(std::move(options)), writes_(kWritesMax) {
  for (Write& write : writes_) {
    write.writer = this;
    free_.push_back(&write);
  }
}

SegmentWriter::~SegmentWriter() = default;

void SegmentWriter::add(SegmentBacklog& backlog, std::uint64_t serial, Nanos now) {
  const std::uint64_t bytes = ring_.entry(serial).body_bytes;
  if (backlog.first == kNoEntry) backlog.first = serial;
  backlog.last = serial;
  backlog.bytes += bytes;
  unwritten_bytes_ += bytes;
  activity_.add(backlog);
  if (backlog.deferred && !is_deferrable(backlog)) {
    backlog.deferred = false;
    backlog.unlink();
    insert_by_age(waiting_, backlog);
  }
  queue(backlog, now);
}

void SegmentWriter::drop(SegmentBacklog& backlog) {
  for (std::uint64_t at = backlog.first; at != kNoEntry; at = behind(backlog, at)) ring_.settle(at);
  for (Write& write : writes_) {
    if (write.backlog == &backlog) write.backlog = nullptr;
  }
  unwritten_bytes_ -= backlog.bytes;
  backlog.first = kNoEntry;
  backlog.bytes = 0;
  backlog.deferred = false;
  activity_.synced(backlog);
  if (backlog.linked()) backlog.unlink();
}

std::uint32_t SegmentWriter::do_work(Nanos now, Pace pace) {
  now_ = now;
  activity_.advance(now);
  if (waiting_.empty() && deferred_.empty()) {
    if (in_flight() == 0) disk_full_ = false;  // the unwritten data was deleted
    return 0;
  }
  if (now < retry_at_) return 0;
  if (pace == Pace::deferring) defer_small_backlogs();
  const std::uint64_t needed = pace == Pace::urgent ? kWritesMax : writes_for_ring_space();
  const std::uint64_t writes_max = std::max(needed, std::uint64_t{1});
  std::uint32_t begun = 0;
  // Deferred backlogs go first, unless a backlog that has outgrown its deferral holds an older frame.
  const bool overtaken = !waiting_.empty() && !deferred_.empty() &&
                         waiting_.front().first < deferred_.front().first &&
                         now - waiting_.front().waiting_since >= kWriteAfter;
  if (!overtaken && (needed > 0 || deferred_is_due(pace))) begun += write_from(deferred_, writes_max);
  if (needed > 0 || (!waiting_.empty() && now - waiting_.front().waiting_since >= kWriteAfter))
    begun += write_from(waiting_, writes_max);
  return begun;
}

// The first write of a partition is not deferred, because it creates a directory and a file. Thousands of
// such writes take seconds, so the ring would fill if they began as late as deferred writes do.
void SegmentWriter::defer_small_backlogs() {
  while (!waiting_.empty() && now_ - waiting_.front().waiting_since >= kWriteAfter &&
         is_deferrable(waiting_.front()) && waiting_.front().partition.log().bytes() > 0) {
    SegmentBacklog& backlog = waiting_.pop_front();
    backlog.deferred = true;
    // The remainder of a partly written backlog keeps its place.
    if (!deferred_.empty() && backlog.waiting_since < deferred_.front().waiting_since)
      deferred_.push_front(backlog);
    else
      deferred_.push_back(backlog);
  }
}

// A follower must keep room for the largest message plus two frames, and for its spare descriptors.
std::uint64_t SegmentWriter::held_percent_max() const {
  const std::uint64_t two_frames = 2 * std::uint64_t{ring_.frame_bytes_max()};
  const std::uint64_t bytes = two_frames + std::max(two_frames, kBytesSpare);
  const std::uint64_t spare = std::min(100 * bytes / ring_.capacity(), std::uint64_t{100});
  return std::min(kHeldPercent, 100 - spare);
}

// Returns the number of concurrent writes that the ring's occupancy requires.
std::uint64_t SegmentWriter::writes_for_ring_space() {
  // Settled frames serve as the tail cache and usually fill the ring, so count only unsettled ones.
  const std::uint64_t waiting = unwritten_bytes_ * 100 / ring_.capacity();
  const std::uint64_t held = ring_.unsettled_percent();
  const std::uint64_t beyond =
      std::max(waiting - std::min(waiting, kWaitingPercent), held - std::min(held, held_percent_max()));
  if (beyond > 0) return std::min(1 + beyond / kPercentPerWrite, std::uint64_t{kWritesMax});
  return ring_.apart_bytes() > 0 ? 1 : 0;
}

// Small writes free ring space slowly, so they start before the ring reaches its threshold.
bool SegmentWriter::deferred_is_due(Pace pace) {
  if (deferred_.empty()) return false;
  return pace != Pace::deferring || now_ - deferred_.front().waiting_since >= activity_.delay_max() ||
         ring_.unsettled_percent() >= held_percent_max() * 7 / 8;
}

std::uint32_t SegmentWriter::write_from(IntrusiveList<SegmentBacklog>& backlogs, std::uint64_t writes_max) {
  if (in_flight() >= writes_max) return 0;
  const bool many = has_deferred() || activity_.worth_deferring();
  const std::uint64_t burst_max = std::min(writes_max + (many ? kBurstWrites : 0), std::uint64_t{kWritesMax});
  std::uint32_t begun = 0;
  // One pass over the list at most: partitions with a write in progress go to the back of `waiting_`.
  const SegmentBacklog* first_requeued = nullptr;
  while (!backlogs.empty() && now_ >= retry_at_) {
    SegmentBacklog& backlog = backlogs.front();
    if (&backlog == first_requeued ||
        in_flight() >= (backlog.bytes < kBurstBytesMax ? burst_max : writes_max))
      break;
    backlogs.pop_front();
    if (backlog.partition.log().append_in_progress()) {
      backlog.deferred = false;
      waiting_.push_back(backlog);
      if (first_requeued == nullptr) first_requeued = &backlog;
      continue;
    }
    begin(backlog);
    ++begun;
  }
  return begun;
}

void SegmentWriter::queue(SegmentBacklog& backlog, Nanos now) {
  if (backlog.linked()) return;
  backlog.waiting_since = now;
  waiting_.push_back(backlog);
}

void SegmentWriter::begin(SegmentBacklog& backlog) {
  Write& write = *free_.back();
  free_.pop_back();
  write.deferred = std::exchange(backlog.deferred, false);
  if (write.deferred) ++deferred_in_flight_;
  take_batches(backlog, write);
  // Small batches use disproportionate ring space, so requeue the remainder without restarting its delay.
  if (write.count == write.batches.size() && backlog.first != kNoEntry) waiting_.push_back(backlog);
  write.append.batches = std::span(write.batches.data(), write.count);
  write.append.context = &write;
  write.append.done = [](store::AppendOp& append, Errc code) {
    auto& ended = *static_cast<Write*>(append.context);
    ended.writer->end(ended, code);
  };
  backlog.partition.log().append(write.append);
}

void SegmentWriter::take_batches(SegmentBacklog& backlog, Write& write) {
  ESC_ASSERT(backlog.first != kNoEntry);
  write.backlog = &backlog;
  write.count = 0;
  write.bytes = 0;
  while (backlog.first != kNoEntry && write.count < write.batches.size() && write.bytes < kBytesPerWrite) {
    const EntryRecord& record = ring_.entry(backlog.first);
    write.batches[write.count] = {.bytes = ByteView(record.body, record.body_bytes),
                                  .base_offset = record.base_offset,
                                  .last_offset = record.last_offset,
                                  .max_timestamp = record.max_timestamp};
    options_.set_times(write.batches[write.count], header_of(record).timestamp_ms);
    write.serials[write.count++] = backlog.first;
    write.bytes += record.body_bytes;
    backlog.first = behind(backlog, backlog.first);
  }
}

// Returns the next entry of the backlog, or kNoEntry. Entries linked after `backlog.last` are uncommitted.
std::uint64_t SegmentWriter::behind(const SegmentBacklog& backlog, std::uint64_t serial) const {
  return serial == backlog.last ? kNoEntry : ring_.entry(serial).newer;
}

void SegmentWriter::end(Write& write, Errc code) {
  free_.push_back(&write);
  if (write.deferred) --deferred_in_flight_;
  if (write.backlog == nullptr) return release_batches(write, code);
  SegmentBacklog& backlog = *write.backlog;
  Partition& partition = backlog.partition;
  if (code == Errc::no_space) {
    wait_for_space(write);
  } else if (code != Errc::ok) {
    return options_.failed(
        "writing a segment of partition " + partition.identity().topic + "-" +
        std::to_string(partition.identity().index) + " failed: " + partition.log().last_error() +
        "; check the device, then restart the node. The write-ahead log still has all acknowledged records");
  } else {
    release_batches(write, code);
    backlog.bytes -= write.bytes;
    unwritten_bytes_ -= write.bytes;
    options_.written(partition);
  }
  if (backlog.bytes > 0) queue(backlog, now_);
}

// Returns the batches to the front of the backlog and schedules a retry.
void SegmentWriter::wait_for_space(Write& write) {
  write.backlog->first = write.serials[0];
  retry_at_ = now_ + kRetryAfterNoSpace;
  if (disk_full_) return;
  disk_full_ = true;
  log_.warn(
      "disk_full",
      {{"group", options_.group},
       {"directory", options_.directory},
       {"effect", "produce requests are rejected with a retriable error until space is available"},
       {"fix", "free disk space, delete topics or records, or lower retention.ms and retention.bytes"}});
}

// Lets the ring reclaim batches that were written or are no longer needed.
void SegmentWriter::release_batches(const Write& write, Errc code) {
  for (std::size_t i = 0; i < write.count; ++i) ring_.settle(write.serials[i]);
  if (!disk_full_ || code != Errc::ok) return;
  disk_full_ = false;
  log_.info("disk_full_over", {{"group", options_.group}, {"directory", options_.directory}});
}

}  // namespace esc::replica
