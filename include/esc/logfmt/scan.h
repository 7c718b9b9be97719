// Read-only scanning of WAL segment files. SegmentReader iterates over the frames (checksummed writes) of one
// possibly damaged segment, and recover() reconstructs a whole WAL.
//
// Recovery accepts the longest chain of consecutive frames. Each frame in the chain must have the next log
// sequence number (LSN) and contain the checksum of the previous frame. Its epoch must not be lower than that
// of the previous frame. The epoch counts how often the WAL has been opened for writing.
//
// Recovery then examines any frames beyond the end of the chain. Each frame stores, in durable_lsn, how far
// the WAL was durable when the frame was written. If this shows that a missing frame had been durable, the
// WAL is corrupt. Otherwise, the frames beyond the chain are a torn tail, and recovery ignores them. A torn
// tail consists of writes that were in flight during a crash and were never acknowledged. See
// docs/formats/wal.md.
//
// All I/O goes through SegmentSource. This code allocates and is not for the hot path.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/logfmt/frame.h"

namespace esc::logfmt {

class SegmentSource {
 public:
  virtual ~SegmentSource() = default;
  // Returns the number of bytes read, which is less than requested only at the end of the segment.
  [[nodiscard]] virtual Result<std::uint64_t> read(std::uint64_t offset, ByteSpan into) = 0;
};

// A possibly damaged frame, recognized by its magic number at a block boundary.
struct FoundFrame {
  std::uint64_t position = 0;
  HeaderState state = HeaderState::absent;  // never absent
  FrameHeader header{};                     // meaningful when state is valid
  bool payload_ok = false;
  ByteView payload{};  // valid until the reader's next call; empty unless payload_ok
};

// Reads a segment in chunks and hands out contiguous views of it.
class SegmentReader {
 public:
  SegmentReader(SegmentSource& source, std::uint64_t bytes) : source_(&source), bytes_(bytes) {}
  // Returns `length` bytes at `position`, or fewer at the end of the segment. Valid until the next call.
  [[nodiscard]] Result<ByteView> view(std::uint64_t position, std::uint64_t length);
  // Returns the frame at `position`, or nullopt if there is no magic number or no complete header.
  [[nodiscard]] Result<std::optional<FoundFrame>> frame_at(std::uint64_t position);
  // Returns the next frame, or nullopt at the end. After an intact frame, the search continues at the end of
  // that frame. Anywhere else it advances one block at a time, so it also finds the frames after a lost or
  // torn write.
  [[nodiscard]] Result<std::optional<FoundFrame>> next();
  void seek(std::uint64_t position) { position_ = position; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  SegmentSource* source_;
  std::uint64_t bytes_;
  std::uint64_t position_ = kSegmentHeaderBytes;
  std::vector<std::byte> buffer_;
  std::uint64_t buffer_start_ = 0;
  std::uint64_t buffer_used_ = 0;
};

// One file given to recovery.
struct SegmentFile {
  std::string name;  // for messages
  std::uint64_t bytes = 0;
  SegmentSource* source = nullptr;
};

enum class SegmentRole : std::uint8_t {
  live,     // holds frames of the log
  spare,    // has a valid header but no frames yet; spares are used in order of generation
  unknown,  // has an unreadable header but no needed frames, so it may be recycled
};

struct RecoveredSegment {
  std::size_t file = 0;  // index into the `files` argument of recover()
  SegmentRole role = SegmentRole::unknown;
  std::uint64_t generation = 0;
  std::uint64_t number = 0;
  std::uint64_t used_bytes = kSegmentHeaderBytes;  // end of its last accepted frame
  Lsn last_lsn{};
  // The highest Raft index in this segment, not counting entries that a later frame has replaced.
  Index last_index_max{};
};

struct RecoveredLog {
  // The live segments come first and the spare segments next, each sorted by generation. Segments with the
  // role `unknown` come last.
  std::vector<RecoveredSegment> segments;
  std::size_t live = 0;  // how many of them are live
  FrameHeader last;      // last accepted frame; lsn 0 when there is none
  std::uint64_t log_id = 0;
  std::uint32_t epoch_max = 0;  // highest epoch found, even in frames that were not accepted
  std::uint64_t generation_max = 0;
  std::uint64_t frames = 0;
  std::uint64_t bytes_scanned = 0;
  bool torn_tail = false;
  std::string torn_detail;
};

// Describes a hole in the WAL, that is, frames that were durable but are now unreadable.
struct Damage {
  std::size_t file = 0;        // index of the file that should hold the first missing frame
  std::uint64_t position = 0;  // byte position in that file
  Lsn first_missing;
  Lsn next_good;     // first intact frame after the hole
  Index index_next;  // first intact entry after the hole, or 0 if none was found
};

// Receives each accepted frame in LSN order. `payload` is valid during the call. An error stops recovery.
using FrameVisitor = std::function<Status(const FrameHeader& header, ByteView payload)>;

// Recovers a WAL from all of its segment `files` (at least one). The function ignores `identity.log_id` and
// takes the WAL's id from the files. If a read fails, it returns the SegmentSource's error. If the WAL is
// corrupt, it returns Errc::corruption with a message that gives the file and position. If the corruption is
// a hole (see Damage) and `damage` is not null, the details are stored in `*damage`.
[[nodiscard]] Result<RecoveredLog> recover(std::span<const SegmentFile> files, const LogIdentity& identity,
                                           const FrameVisitor& visitor,
                                           std::optional<Damage>* damage = nullptr,
                                           bool inject_damage_is_tail = false);

}  // namespace esc::logfmt
