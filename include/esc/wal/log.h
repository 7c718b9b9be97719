// The write-ahead log (WAL) that stores the Raft log of one Raft group. It is a sequence of frames in segment
// files. The files are filled with zeros in advance and are later reused. A frame is one checksummed
// O_DIRECT|O_DSYNC write, and has a log sequence number (LSN).
//
// An ordinary frame holds the entries [first_index, last_index] of one term. A control frame holds no
// entries. It stores one of the following:
//   - the hard state, which is the current term and vote;
//   - a reset, which discards all entries after a snapshot has been installed;
//   - a watermark, which is the LSN through which all frames are known to be durable.
//
// See docs/formats/wal.md for the format and esc/logfmt/frame.h for the structs.
//
// When a new leader overwrites a follower's entries, the new frame supersedes all entries at and above its
// first_index. Each frame also records the commit index. Entries at or below that index are never superseded.
//
// Group commit is the caller's task. While one frame is in flight, the caller collects entries in the next
// frame, which it submits when can_write() is true. Frames complete in LSN order. When a frame completes, it
// and all earlier frames are durable.
//
// One core owns the WAL. space() reports a shortage of space in advance, so that the caller can reject
// requests before a write fails. After a write fails with io_error or no_space, failed() stays true and the
// process must stop acknowledging writes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "esc/base/bug_injection.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/io/clock.h"
#include "esc/io/disk.h"
#include "esc/logfmt/entry.h"

namespace esc::wal {

// Bugs that the simulator injects to prove that its checkers detect them. Never set in production.
enum class InjectedBug : std::uint8_t {
  none,
  vote_not_repeated,      // only the hard state frame records the vote, although every frame should repeat it
  commit_recorded_early,  // frames record everything written as committed
  damage_taken_for_tail,  // recovery stops at the first bad frame and ignores later watermarks
  watermark_early,        // watermarks cover frames that are still in flight
};

// The largest values of Options::segment_bytes and Options::spares_min that open() accepts.
inline constexpr std::uint64_t kSegmentBytesMax = 1 * kGiB;
inline constexpr std::uint32_t kSpareSegmentsMax = 16;

struct Options {
  std::string directory;
  std::uint64_t cluster_id = 0;
  NodeId node{1};
  RaftGroupId group{0};
  std::uint64_t segment_bytes = 32 * kMiB;  // a multiple of kBlockBytes, at least 64 KiB
  // The size of the two segments with which a new WAL starts. segment_bytes applies if it is smaller.
  std::uint64_t initial_segment_bytes = 16 * kMiB;
  std::uint64_t bytes_max = 1 * kGiB;  // limit on the total size of all segments, including spares
  // The minimum number of spares, which are segment files that are ready for use. The WAL keeps more spares
  // while the write rate is high.
  std::uint32_t spares_min = 1;
  std::uint32_t depth = 2;                   // maximum number of frames in flight
  Nanos watermark_after = 5 * kMillisecond;  // idle time after which a watermark frame is written
  // The idle time that applies instead if it is longer, the entries are replicated (see
  // Log::set_replicated()), and a watermark already covers the last hard state and reset.
  Nanos replicated_watermark_after = 0;
  BugInjection<InjectedBug> injected_bug;
};

struct HardState {
  Term term;
  NodeId voted_for;
  bool operator==(const HardState&) const = default;
};

// A request to write one frame. The caller keeps it alive until `done` runs.
//
// `frame` points to memory aligned to kBlockBytes. It holds logfmt::kFrameHeaderBytes reserved for the
// header, `payload_bytes` of entries, and padding up to the next multiple of kBlockBytes. write() fills in
// the header and zeroes the padding. The memory does not change after write() returns, so the caller may read
// it (for example, to send it to followers) while the disk write is in flight.
struct FrameWrite {
  using Done = void (*)(FrameWrite&, Errc);
  std::byte* frame = nullptr;
  std::uint32_t payload_bytes = 0;
  Term term;
  Index first_index;
  Index last_index;
  Done done = nullptr;
  void* context = nullptr;
  std::optional<std::uint32_t> payload_crc{};  // the payload's CRC-32C, if the caller knows it
  // Filled by write().
  Lsn lsn;
  std::uint32_t frame_bytes = 0;  // header + payload, padded
};

// A frame that recovery passes to the caller, in LSN order. `payload` is valid only during the callback.
//
// For Kind::entries, the caller first discards its own entries at and above first_index. It then appends the
// frame's entries, except those that the checkpoint already covers (see `after` in Log::open). A frame that
// supersedes earlier entries is passed even if it leaves nothing to append, because the caller must still
// discard those entries.
//
// For Kind::reset, the caller discards all entries. A snapshot ending at last_index and `term` was installed,
// and the log continues at first_index = last_index + 1. There is no payload.
struct RecoveredFrame {
  enum class Kind : std::uint8_t { entries, reset };
  Kind kind = Kind::entries;
  Lsn lsn;
  Term term;
  Index first_index;
  Index last_index;
  // The commit index when this frame was written, or 0 if unknown. It never decreases and never exceeds
  // last_index, so the callback may apply entries up to it.
  Index commit;
  ByteView payload;
};

// Describes a hole in the WAL, that is, frames that were durable but are now unreadable. The replica would
// have to fetch them from a peer. Recovery has changed nothing on disk.
struct Damage {
  std::string segment;         // path
  std::uint64_t position = 0;  // file position of the first missing frame
  Index index_before;          // the last index before the hole, or the checkpoint's index if that is higher
  Index index_next;            // first entry after the hole, or 0 if only control frames follow
  Lsn lsn_first_missing;
  Lsn lsn_next_good;  // first intact frame after the hole
};

// The result of recovery.
struct RecoveryReport {
  HardState hard_state;
  Lsn last_lsn;       // last valid frame
  Index first_index;  // first entry still in the log; last_index + 1 when there is none
  // The index of the last entry that is not superseded. If no entry follows the last reset, it is the index
  // of that reset. It is 0 if the WAL is empty.
  Index last_index;
  Term last_term;  // term of last_index
  // The term of the last entry that the checkpoint covers, or 0 if the WAL does not hold that entry.
  Term after_term;
  // The first entry of the last frame that the checkpoint covers. The callback does not get such frames.
  std::optional<logfmt::EntryHeader> covered_entry;
  Index commit;       // highest commit index in any valid frame, or 0 if unknown
  Index reset_index;  // index of the last reset, or 0 if there is none
  std::uint64_t frames = 0;
  std::uint64_t bytes_scanned = 0;
  bool torn_tail = false;        // an unfinished, never acknowledged write was found and ignored
  std::string torn_detail;       // file and position, for the server log
  bool created = false;          // the directory held no log
  std::optional<Damage> damage;  // set when open() failed with Errc::corruption because of a hole
  // Describes a degraded mode of operation, for example if O_DIRECT is unavailable. Empty otherwise.
  std::string warning;
};

// Returns the error message for a missing WAL. `after` is the last index of the checkpoint whose presence
// shows that the WAL once existed.
[[nodiscard]] std::string log_is_gone(const std::string& directory, Index after);

enum class Space : std::uint8_t {
  ok,
  // The active segment is nearly full and no spare can be created (ENOSPC or bytes_max). The caller must
  // reject produce requests. Control frames still fit in the reserved space.
  low,
};

struct Stats {
  std::uint64_t frames_written = 0;
  std::uint64_t bytes_written = 0;  // padded frame bytes
  std::uint64_t payload_bytes = 0;
  std::uint64_t segments_created = 0;  // new zero-filled files
  std::uint64_t segments_recycled = 0;
  std::uint64_t bytes_on_disk = 0;
  std::uint64_t watermark_frames = 0;
};

// A request to read entries from disk, for followers that need entries no longer in memory. The caller keeps
// it alive until `done` runs, which never happens inside read().
struct EntryRead {
  using Done = void (*)(EntryRead&, Errc);
  // Inputs. The address and size of `buffer` are multiples of kBlockBytes.
  Index first;
  Index last_max;  // highest index to return
  ByteSpan buffer;
  Done done = nullptr;
  void* context = nullptr;
  // Outputs on success. `entries` points into `buffer` and holds the entries [first, last] of one term (see
  // logfmt/entry.h). There is at least one entry. A read covers as many frames as fit into `buffer`, but
  // never continues into another segment.
  Index last;
  Term term;
  ByteView entries;
  // Outputs on failure. `detail` gives the file and position. The errors are:
  //   not_found   has(first) is false
  //   corruption  the bytes on disk differ from those written
  //   io_error    the disk read failed
  //   too_large   the frame needs a buffer of `frame_bytes`
  std::string detail;
  std::uint32_t frame_bytes = 0;
  // Private to the log while in flight.
  io::DiskOp op;
  void* log = nullptr;
  std::uint64_t frame = 0;
  std::uint64_t durable_lsn = 0;
  std::uint64_t generation = 0;
  EntryRead* next = nullptr;
};

// Returns advice for the operator of a WAL that has failed with `failure`.
[[nodiscard]] std::string_view remedy(Errc failure);

class Log {
 public:
  // Recovers an existing WAL or creates a new one. This call blocks. `after` is the last index that the
  // checkpoint of the state machine covers. `on_frame` receives frames in LSN order. It receives those that
  // hold an entry above `after`, those that supersede earlier entries, and resets.
  //
  // The call fails with Errc::corruption in these cases:
  //   - A frame supersedes a committed entry.
  //   - Entries are missing, and neither the checkpoint nor a reset covers them.
  //   - A frame is unreadable, although a later watermark shows that it was durable.
  //
  // The error gives the file and position, and nothing is truncated or deleted. An unreadable frame above the
  // last watermark counts as a write that a crash interrupted (a torn tail), and is ignored.
  [[nodiscard]] static Result<std::unique_ptr<Log>> open(
      io::Files& files, io::Disk& disk, io::Clock& clock, const Options& options, Index after,
      const std::function<Status(const RecoveredFrame&)>& on_frame, RecoveryReport& report);
  // Runs the same recovery as open() without changing the disk. Uses only the directory and the ids in
  // `options`. Sets `report.created` if the directory holds no WAL.
  [[nodiscard]] static Status inspect(io::Files& files, const Options& options, Index after,
                                      const std::function<Status(const RecoveredFrame&)>& on_frame,
                                      RecoveryReport& report);
  virtual ~Log() = default;

  [[nodiscard]] virtual const Options& options() const = 0;

  // Returns whether a frame of `frame_bytes` (padded) may be submitted now. This requires fewer than `depth`
  // frames in flight and room in the active segment or the next spare.
  [[nodiscard]] virtual bool can_write(std::uint32_t frame_bytes) const = 0;
  // Submits a frame, which supersedes existing entries from `first_index` on. Requires can_write().
  // `first_index` must be at most last_index() + 1, and above both the recorded commit index and the index
  // passed to release_through().
  virtual void write(FrameWrite& frame) = 0;
  // Returns the index of the last entry passed to write(), even if that entry is not yet durable. If reset()
  // was called after that write, returns the index of the reset. After recovery, the result is at least the
  // checkpoint's index.
  [[nodiscard]] virtual Index last_index() const = 0;
  // Marks the entries at and above `first` as discarded, ahead of the frame that will supersede them. Only
  // the in-memory state changes, which has() and set_commit() use. write() does the same when it receives
  // that frame.
  virtual void discard_from(Index first) = 0;
  // Advances the commit index. The call is cheap and ignores a lower index. Each later frame records the
  // commit index, or the index of the last written entry if that is lower. An idle WAL writes a watermark
  // frame to record the new commit index.
  //
  // After truncating the Raft log, the caller must call discard_from() or write() before passing the new
  // leader's commit index. Otherwise the WAL would record the old, conflicting entries as committed.
  virtual void set_commit(Index commit) = 0;
  // Sets whether other replicas can restore entries that this WAL loses. The initial value is false.
  virtual void set_replicated(bool replicated) = 0;
  // Returns the largest supported frame size, including padding.
  [[nodiscard]] virtual std::uint32_t frame_bytes_max() const = 0;
  // Writes the term and vote in a control frame and calls `done` when it is durable. Only one call may be
  // pending.
  virtual void save_hard_state(const HardState& state, void (*done)(void* context, Errc), void* context) = 0;
  // Discards all entries and continues at index + 1. A snapshot ending at `index` and `term` must already be
  // durable, and `index` must not be below the recorded commit index. `done` runs when the reset is durable.
  // Only one reset may be pending. Further frames may be written as soon as can_write() is true.
  virtual void reset(Index index, Term term, void (*done)(void* context, Errc), void* context) = 0;

  // Returns the index of the oldest entry that the WAL holds, or last_index() + 1 if there is none. The entry
  // may not be durable yet, in which case read() cannot return it.
  [[nodiscard]] virtual Index first_available() const = 0;
  // Returns whether the entry is durable and available to read().
  [[nodiscard]] virtual bool has(Index index) const = 0;
  // Returns the term of an entry, even if the entry is not yet durable. Returns 0 if `index` is outside
  // [first_available(), last_index()].
  [[nodiscard]] virtual Term term_at(Index index) const = 0;
  // Starts a read. Several may be in flight, and a segment is not recycled while it is read. The result omits
  // entries that were not durable at this call or that are superseded during the read.
  virtual void read(EntryRead& read) = 0;

  [[nodiscard]] virtual Space space() const = 0;
  // Returns ok, or the error that stopped the WAL (io_error or no_space). no_space can occur although
  // segments are preallocated. If a reflink copy or a file system snapshot shares a segment's blocks, the
  // file system must allocate new blocks for each write.
  [[nodiscard]] virtual Errc failure() const = 0;
  [[nodiscard]] bool failed() const { return failure() != Errc::ok; }
  [[nodiscard]] virtual Lsn durable_lsn() const = 0;
  [[nodiscard]] virtual std::uint32_t in_flight() const = 0;
  // Returns the total size of the frames that release_through() has not released yet.
  [[nodiscard]] virtual std::uint64_t live_bytes() const = 0;

  // Notifies the WAL that a durable checkpoint covers the entries through `index`. Segments that hold no
  // entry above `index` become spares. This call never unlinks files.
  virtual void release_through(Index index) = 0;
  // Prepares spare segments, also retrying those that failed with ENOSPC, and writes a watermark frame if the
  // WAL is idle. Call this function once per event loop iteration. It is cheap if there is nothing to do.
  // Returns the amount of work done.
  virtual std::uint32_t do_work(Nanos now) = 0;
  // Sets a callback that runs when can_write() may have become true or space() has changed.
  virtual void on_writable(void (*notify)(void* context), void* context) = 0;
  [[nodiscard]] virtual const Stats& stats() const = 0;
  // Returns true if no I/O is in flight. Before destroying the WAL, stop calling do_work() and wait until
  // idle() is true. Waiting is unnecessary if the io::Disk has already been destroyed.
  [[nodiscard]] virtual bool idle() const = 0;
};

}  // namespace esc::wal
