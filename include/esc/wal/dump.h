// A read-only scan of a WAL directory for `esctl wal dump`. It reports each segment file, frame (one
// checksummed write) and entry. It also works on a damaged WAL and needs no running node.
#pragma once

#include <cstdint>
#include <string>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/io/disk.h"
#include "esc/logfmt/entry.h"
#include "esc/logfmt/frame.h"

namespace esc::wal {

// The classification of a frame. A `stale` frame is normal. It was written before the segment was recycled,
// or is an unacknowledged write that recovery discarded after a crash. A `foreign` frame belongs to another
// WAL, a `misplaced` frame is not at the position that its header records, and an `unsupported` frame has an
// unknown format version.
enum class FrameState : std::uint8_t {
  ok,
  stale,
  damaged_header,
  damaged_payload,
  foreign,
  misplaced,
  unsupported
};
[[nodiscard]] std::string_view to_string(FrameState state);

struct DumpedSegment {
  std::string path;
  std::uint64_t bytes = 0;
  logfmt::HeaderState state = logfmt::HeaderState::absent;
  logfmt::SegmentHeader header;  // meaningful when state is valid
  std::string problem;           // description of the damage, or empty
};

struct DumpedFrame {
  const DumpedSegment* segment = nullptr;
  std::uint64_t position = 0;  // byte position in the file
  FrameState state = FrameState::ok;
  logfmt::FrameHeader header;  // unreliable if state is damaged_header
  std::uint64_t frame_bytes = 0;
  std::string problem;  // description of the problem, or empty
  // The index of this frame's first entry that is no longer part of the Raft log, because a later frame
  // replaced it or an installed snapshot reset the log. It is 0 if there is no such entry.
  std::uint64_t superseded_from = 0;
};

class DumpVisitor {
 public:
  virtual ~DumpVisitor() = default;
  virtual void on_segment(const DumpedSegment& segment) = 0;
  virtual void on_frame(const DumpedFrame& frame) = 0;
  // Receives each entry of a frame with a valid payload. `entry.position` is relative to the payload.
  virtual void on_entry(const DumpedFrame& frame, const logfmt::EntryView& entry) = 0;
  // Reports a payload that has a valid checksum but cannot be parsed from `position` on.
  virtual void on_malformed_entry(const DumpedFrame& frame, std::size_t position) = 0;
};

// Visits the segments in the order in which the WAL used them (unreadable ones last), and their frames in
// file order. Damage is reported to the visitor. The call fails only if the directory or a file cannot be
// read.
[[nodiscard]] Status scan_directory(io::Files& files, const std::string& directory, DumpVisitor& visitor);

}  // namespace esc::wal
