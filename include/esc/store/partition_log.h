// The on-disk log of one topic partition. It stores committed Kafka record batches in segment files, with
// sparse indexes by offset and by time.
//
// A segment, `<base offset, 20 digits>.log`, holds batches exactly as a consumer receives them. The last
// segment is active and the others are sealed. Indexes are kept in memory. They are also saved in checksummed
// `.index` files to speed up open(), but can always be rebuilt from the segment.
//
// Appends are not durable until sync(), which runs as part of the Raft group's checkpoint. The WAL keeps all
// entries since the last checkpoint, and replay after a crash writes the same batches at the same positions.
//
// One core owns the partition log. The caller owns each operation struct and keeps it alive until `done`
// runs. `done` normally runs from the event loop, but runs inside the call if no I/O is needed (for example,
// for an offset out of range). Callers must therefore loop instead of recursing from `done`.
//
// After no_space, nothing was appended and the caller may retry. After io_error, the Raft group must stop.
// After corruption, last_error() gives the file and position.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "esc/base/bug_injection.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/io/disk.h"
#include "esc/wire/record_batch.h"

namespace esc::store {

class Appender;
class Reader;
class Resources;
class TimeFinder;
struct Segment;

// The maximum number of batches in one append.
inline constexpr std::size_t kAppendBatchesMax = 256;
// The largest segment size. The limit exists because the index stores byte positions in 32 bits.
inline constexpr std::uint64_t kSegmentBytesMax = 2 * kGiB;

// The rules for rolling to a new segment. They depend only on the batches and never on a clock, so all
// replicas and WAL replays roll at the same offsets.
struct RollRules {
  std::uint64_t bytes = 256 * kMiB;  // maximum segment size; at most kSegmentBytesMax
  // A batch starts a new segment if its maximum timestamp is more than `ms` later than the maximum timestamp
  // of the active segment's first batch (KIP-33). The value -1 disables rolling by time.
  std::int64_t ms = -1;
  bool operator==(const RollRules&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.bytes, self.ms); }
};

// Bugs that the simulator can inject into this module.
enum class InjectedBug : std::uint8_t {
  none,
  direct_write_not_synced,  // treats a completed O_DIRECT append as durable
};

struct Options {
  std::uint64_t segment_bytes = 256 * kMiB;  // initial RollRules
  std::int64_t segment_ms = -1;              //
  // The initial distance in bytes between index entries. A segment doubles the distance when its index is
  // full.
  std::uint32_t index_interval_bytes = 32 * 1024;
  std::uint64_t write_back_bytes = 1 * kMiB;  // new bytes that trigger writeback (sync_range)
  // Appends in this size range use O_DIRECT, and all others use the page cache. The minimum must be at least
  // kBlockBytes.
  std::uint64_t direct_bytes_min = 16 * kKiB;
  std::uint64_t direct_bytes_max = 256 * kKiB;
  // Reads of at least this size may use O_DIRECT. Must be at least 3 * kBlockBytes.
  std::uint64_t direct_read_bytes_min = 64 * kKiB;
  // Before a file is deleted, its space is freed by punching holes of this size. Freeing a large file at once
  // would delay the durable writes queued on the device.
  std::uint64_t punch_bytes = 1 * kMiB;
  // The resources shared by the partitions of one core (see resources.h), which must outlive the partition
  // log. If null, the partition log creates a small private set.
  Resources* resources = nullptr;
  BugInjection<InjectedBug> injected_bug{};  // simulator only
};

namespace detail {

// A callback that waits for a file in the shared file cache to open or close.
struct FileWaiter {
  using Ready = void (*)(FileWaiter&, Errc, int os_error);
  Ready ready = nullptr;
  void* context = nullptr;
  FileWaiter* next = nullptr;
};

// The working state of an operation in flight. Only the implementation may access it.
struct OpState {
  io::DiskOp disk{};
  FileWaiter file{};
  Segment* segment = nullptr;
  std::uint64_t position = 0;  // byte position in the segment
  std::uint64_t end = 0;       // segment size when the read began
  Offset expected{};           // base offset of the batch at `position`
};

}  // namespace detail

// A committed batch in memory. `bytes` is the whole record batch, with its offset and leader epoch filled in.
struct BatchRef {
  ByteView bytes;
  Offset base_offset;
  Offset last_offset;
  WallMs max_timestamp = 0;
  // The time at which the batch was appended, or -1 if that time is not needed. It is set only if the record
  // timestamps are missing or may be wrong. Retention measures age from the later of this time and
  // `max_timestamp`.
  WallMs appended_ms = -1;
  WallMs written_ms = -1;  // the log time of the append, or -1 if unknown
};

struct AppendOp {
  using Done = void (*)(AppendOp&, Errc);
  std::span<const BatchRef> batches;  // consecutive offsets, starting at the log's next offset; at most 256
  Done done = nullptr;
  void* context = nullptr;
  // The implementation uses the remaining fields while the operation is in flight.
  detail::OpState state{};
  Appender* appender = nullptr;
  struct iovec* pieces = nullptr;
  std::uint64_t piece_bytes = 0;
  AppendOp* next = nullptr;
};

struct ReadOp {
  using Done = void (*)(ReadOp&, Errc);
  Offset offset;             // the first batch returned contains this offset
  ByteSpan buffer;           // destination; its size limits the read
  bool deleted_too = false;  // allow offsets below the log start offset if their segment still exists
  bool background = false;   // the reader is not a consumer, so the data is not worth caching
  Done done = nullptr;
  void* context = nullptr;
  // The result: whole batches, starting with the one that contains `offset`. The view points into `buffer`,
  // but not necessarily at its start. Alignment may leave a few blocks of the buffer unused, unless the first
  // batch needs them.
  ByteView bytes;
  // The required buffer size if the first batch did not fit. The read then succeeds with empty `bytes`. A
  // read at next_offset() also succeeds with empty `bytes`, but leaves this field 0. A read never returns
  // batches that were appended after it began.
  std::uint32_t first_batch_bytes = 0;
  // The implementation uses the remaining fields while the operation is in flight.
  detail::OpState state{};
  Reader* reader = nullptr;
  std::uint64_t arrived = 0;  // bytes read into the buffer so far
  bool direct = false;
  ReadOp* next = nullptr;
};

// The minimum size of TimeOp::scratch.
inline constexpr std::size_t kTimeScratchBytesMin = 4 * kKiB;

struct TimeOp {
  using Done = void (*)(TimeOp&, Errc);
  WallMs timestamp = 0;  // find the first record with at least this timestamp
  Offset from{0};        // lowest offset to consider; raised to the log start offset
  ByteSpan scratch;      // read buffer of at least kTimeScratchBytesMin
  Done done = nullptr;
  void* context = nullptr;
  // The result. `offset` is -1 if no record matches. The search does not decompress batches. If the match is
  // in a compressed batch, the result is that batch's first offset and maximum timestamp. That timestamp may
  // belong to a record that has been deleted.
  Offset offset{-1};
  WallMs found_timestamp = -1;
  ByteView batch;  // the verified batch with the match, or empty if it is larger than `scratch`
  // The implementation uses the remaining fields while the operation is in flight.
  detail::OpState state{};
  TimeFinder* finder = nullptr;
  std::uint64_t batch_end = 0;  // end position of the batch being scanned, or 0
  Offset batch_base{};
  WallMs batch_timestamp = 0;
};

struct SyncOp {
  using Done = void (*)(SyncOp&, Errc);
  Done done = nullptr;
  void* context = nullptr;
  bool whole_index = false;  // sync() saves the whole index, so that open() has no records to scan
  // The implementation uses this field while the operation is in flight.
  detail::OpState state{};
};

// The partition's state as stored in a checkpoint and passed to PartitionLog::open().
struct PartitionState {
  Offset log_start_offset{0};
  Offset next_offset{0};  // one past the last appended
  struct Segment {
    Offset base_offset;
    std::uint64_t bytes = 0;
    std::uint32_t generation = 0;  // distinguishes rewritten files; 0 until a compaction or other rewrite
    WallMs first_timestamp = -1;   // maximum timestamp of the first batch, or -1 if unknown
    WallMs appended_ms = -1;       // largest BatchRef::appended_ms, or -1 if unknown
    WallMs written_ms = -1;        // largest BatchRef::written_ms, or -1 if unknown
    bool operator==(const Segment&) const = default;
    // Omits `written_ms`, which only feature level 5 stores.
    static void describe(auto& fields, auto& self) {
      fields(self.base_offset, self.bytes, self.generation, self.first_timestamp, self.appended_ms);
    }
  };
  std::vector<Segment> segments;  // ascending; the last one is active
  Offset compacted_until{0};      // keys are unique below this offset
  // The time after which all tombstones that compaction has kept so far may be removed, or 0 if it has kept
  // none.
  WallMs tombstones_until = 0;
};

// A segment does not expire until this time or RetentionRules::ms has passed since its last append, however
// old its timestamps are.
inline constexpr WallMs kLateRecordsStayMs = 86'400'000;

// Retention limits by age and size, where -1 means unlimited. Retention deletes only whole segments.
struct RetentionRules {
  std::int64_t ms = -1;     // delete a segment whose newest record is older than this
  std::int64_t bytes = -1;  // delete a segment if the later ones total at least this size
  WallMs now_ms = 0;
  bool last_too = false;  // also consider the active segment; set only if no append is pending
  // The active segment and segments without record timestamps are treated as if they had been written no
  // earlier than this time. With the default value, those segments never expire by age.
  WallMs since_ms = INT64_MAX;
  WallMs clock_steps_ms = 0;  // how far the timestamps of new records are ahead of log time
};

// A topic's compaction settings.
struct CompactionRules {
  std::int64_t delete_retention_ms = 86'400'000;  // how long tombstones stay once they are compacted
  std::int64_t min_lag_ms = 0;                    // segments with a younger record are not compacted
  std::int64_t max_lag_ms = INT64_MAX;            // data uncompacted for this long forces a compaction
  std::uint32_t dirty_permille = 500;  // uncompacted fraction of sealed bytes that triggers compaction
  Offset until{INT64_MAX};             // segments that extend past this offset are not compacted
  WallMs clock_steps_ms = 0;           // as in RetentionRules
  bool operator==(const CompactionRules&) const = default;
};

// The outcome of a batch's transaction. `plain` means non-transactional. Transaction markers count as
// aborted.
enum class BatchOutcome : std::uint8_t { plain, committed, aborted, unknown };
using FateOf = std::function<BatchOutcome(wire::BatchView)>;

struct CompactionResult {
  std::uint64_t segments_before = 0;
  std::uint64_t segments_after = 0;
  std::uint64_t bytes_before = 0;
  std::uint64_t bytes_after = 0;
  std::uint64_t records_kept = 0;
  std::uint64_t records_removed = 0;
};

// A request to compact the sealed segments. Compaction starts with the oldest segment and covers as many
// records as a key map of `memory_bytes` can track.
struct CompactOp {
  using Done = void (*)(CompactOp&, Errc);
  CompactionRules rules;
  WallMs now_ms = 0;
  std::uint64_t memory_bytes = 16 * kMiB;  // size of the key map, at 32 bytes per key
  // The SipHash key with which the key map hashes record keys.
  std::uint64_t hash_key[2] = {};
  // Returns the outcome of a transactional batch. If the outcome is `unknown`, the compaction fails with
  // Errc::busy.
  FateOf fate_of{};
  std::uint32_t slice_bytes = 64 * kKiB;  // size of each read; a larger batch is read whole
  // Called with the number of bytes processed after each slice (a bounded step of the compaction). The
  // compaction then pauses until continue_compaction(), which lets the caller throttle it.
  void (*slice)(CompactOp&, std::uint64_t bytes) = nullptr;
  // If this is set and returns false just before the segments are replaced, the compaction ends with
  // Errc::closed.
  bool (*still_wanted)(CompactOp&) = nullptr;
  Done done = nullptr;
  void* context = nullptr;
  CompactionResult result;
  // The implementation uses this field while the operation is in flight.
  detail::OpState state{};
};

class PartitionLog {
 public:
  // Opens a partition log from its checkpointed `state`. This call blocks. Bytes beyond the checkpointed size
  // are ignored, because WAL replay rewrites them. If a segment file is missing or too short, the call fails
  // with Errc::corruption, and the error names the file. For a new partition, pass a default PartitionState.
  // The first append then creates the directory.
  [[nodiscard]] static Result<std::unique_ptr<PartitionLog>> open(io::Files& files, io::Disk& disk,
                                                                  const std::string& directory,
                                                                  const Options& options,
                                                                  const PartitionState& state);
  // Creates an empty partition log without any file access, so it is safe to call on the event loop.
  [[nodiscard]] static std::unique_ptr<PartitionLog> create(io::Disk& disk, const std::string& directory,
                                                            const Options& options);
  // Closes the files, which blocks. Requires idle(), unless a simulated crash has discarded all pending I/O.
  virtual ~PartitionLog() = default;

  // Appends batches. Only one append may be in flight. After no_space, nothing has changed and the caller may
  // retry.
  virtual void append(AppendOp& op) = 0;
  [[nodiscard]] virtual bool append_in_progress() const = 0;
  virtual void read(ReadOp& op) = 0;  // reads may run concurrently
  // Returns how many bytes one read() at `from` would use in an unlimited buffer, or 0 if there is no data.
  [[nodiscard]] virtual std::uint64_t readable_bytes(Offset from) const = 0;
  virtual void find_time(TimeOp& op) = 0;
  // Makes everything appended before the call durable. It syncs the files written since the last sync, and
  // the directory if files were created. Only one sync may be in flight.
  virtual void sync(SyncOp& op) = 0;
  // Returns true if data was written or segments were dropped since the last sync. Otherwise, a checkpoint
  // may skip this partition.
  [[nodiscard]] virtual bool needs_sync() const = 0;

  [[nodiscard]] virtual Offset log_start_offset() const = 0;
  [[nodiscard]] virtual Offset next_offset() const = 0;      // offset of the next append
  [[nodiscard]] virtual Offset compacted_until() const = 0;  // keys are unique below this offset
  [[nodiscard]] virtual std::uint64_t bytes() const = 0;     // total size of all segments
  [[nodiscard]] virtual WallMs max_timestamp() const = 0;
  // Writes the state as of the last completed append to `into`. A checkpoint calls this together with sync().
  virtual void snapshot(PartitionState& into) const = 0;

  // Sets the roll rules for batches from offset `from` on, replacing any rules already scheduled for them.
  // `from` must be at least next_offset().
  virtual void set_rolling(Offset from, const RollRules& rules) = 0;
  // Returns the roll rules for the next batch.
  [[nodiscard]] virtual const RollRules& rolling() const = 0;
  // Forces a new segment at `offset`, which must be at least next_offset(), so that all earlier records can
  // be deleted as whole segments.
  virtual void begin_segment(Offset offset) = 0;

  // Returns the log start offset that applying `rules` would give. Changes nothing.
  [[nodiscard]] virtual Offset retention_point(const RetentionRules& rules) const = 0;
  // Returns the time at which the first segment expires whose records were appended long after their
  // timestamps, and stay only because of kLateRecordsStayMs. Returns nullopt if none expires within that
  // time.
  [[nodiscard]] virtual std::optional<WallMs> late_records_expire_at(const RetentionRules& rules) const = 0;
  // Limits the segments' append and write times to `now_ms`. Returns true if a time changed, which the next
  // checkpoint must save.
  virtual bool correct_append_times(WallMs now_ms) = 0;
  // Advances the log start offset. Segments entirely below it become unreadable immediately. Their files are
  // deleted in the background after release_removed(), once no read uses them.
  virtual void set_log_start(Offset offset) = 0;
  // Drops all segments and continues at `offset`, which must be at least next_offset(). This is used when a
  // snapshot starts after the local records. Files remain until release_removed(). Requires idle().
  virtual void skip_to(Offset offset) = 0;
  // Restarts the partition log empty at `offset`, which may be below next_offset(). The old segments are kept
  // as a fallback. Before the next checkpoint, the caller must choose between the new and the old segments by
  // calling keep_new() or return_to_old(). Requires idle().
  virtual void start_over(Offset offset) = 0;
  // Drops the old segments that start_over() kept.
  virtual void keep_new() = 0;
  // Sets PartitionState::compacted_until and PartitionState::tombstones_until. Call it after appending
  // batches that were copied from a replica that had already compacted them.
  virtual void set_compacted(Offset until, WallMs tombstones_until) = 0;
  // Restores the segments that start_over() kept, and drops those written since.
  virtual void return_to_old() = 0;

  // Returns whether `rules` call for a compaction now.
  [[nodiscard]] virtual bool compaction_due(const CompactionRules& rules, WallMs now_ms) const = 0;
  // Rewrites the sealed, synced segments to keep only the newest record of each key. Offsets are preserved
  // and reads continue. The next checkpoint makes the result permanent, and release_removed() deletes the old
  // files.
  //
  // Only one compaction may run at a time. A failure leaves the partition log unchanged. The errors include
  // no_space, corruption and:
  //   busy         another partition with the same Resources is being compacted
  //   closed       the compaction was canceled, or retention dropped one of its segments
  //   unsupported  the records of a batch cannot be decoded
  virtual void compact(CompactOp& op) = 0;
  virtual void continue_compaction() = 0;
  virtual void cancel_compaction() = 0;  // `done` may run inside this call; no-op if not compacting

  // Deletes the files of the segments that were dropped before the last sync(). Call it once the checkpoint
  // that requested that sync() is durable. Segments dropped later wait for the next checkpoint.
  virtual void release_removed() = 0;
  // Deletes all segment and index files in the background, then calls `done`. Keep the object alive until
  // then.
  virtual void destroy(SyncOp& op) = 0;
  [[nodiscard]] virtual bool idle() const = 0;  // no operation of any kind in flight
  [[nodiscard]] virtual const std::string& last_error() const = 0;
  // Returns a message for the server log about each unexpected file that open() ignored.
  [[nodiscard]] virtual const std::vector<std::string>& notes() const = 0;
};

}  // namespace esc::store
