// The on-disk headers of the write-ahead log (WAL), and the functions that seal (checksum) and verify them.
//
// A segment file is a 4 KiB header block followed by frames. A frame is the unit of writing. It starts on a 4
// KiB boundary and consists of a 128-byte FrameHeader, a payload and zero padding. Integers are
// little-endian. docs/formats/wal.md describes the fields and why recovery is correct.
//
// The functions are stateless and perform no I/O or allocation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::logfmt {

inline constexpr std::uint32_t kFrameMagic = 0x46435345;    // "ESCF"
inline constexpr std::uint32_t kSegmentMagic = 0x53435345;  // "ESCS"
inline constexpr std::uint16_t kFormatVersion = 2;
inline constexpr std::uint32_t kFrameHeaderBytes = 128;
inline constexpr std::uint32_t kSegmentHeaderBytes = kBlockBytes;
// The maximum payload size. A larger length in a header indicates damage.
inline constexpr std::uint32_t kPayloadBytesMax = 64U * 1024 * 1024;

// Identifies a WAL. Every header contains it, so recovery detects misdirected writes and files from another
// WAL, including an earlier one in the same directory.
struct LogIdentity {
  std::uint64_t cluster_id = 0;
  std::uint64_t log_id = 0;  // drawn at random when the log is created
  NodeId node;
  RaftGroupId group;
  bool operator==(const LogIdentity&) const = default;
};

enum class FrameKind : std::uint8_t {
  none = 0,
  entries = 1,     // payload holds entries [first_index, last_index] of `term`
  hard_state = 2,  // stores a new Raft term and vote (vote_term, voted_for); has no payload
  watermark = 3,   // stores a newer durable_lsn or commit_index; has no payload
  // Marks the installation of a snapshot that covers the Raft log through last_index. The entries in all
  // earlier frames become invalid. The frame has no payload.
  reset = 4,
};

struct FrameHeader {
  std::uint32_t magic = kFrameMagic;
  std::uint16_t version = kFormatVersion;
  FrameKind kind = FrameKind::none;
  std::uint8_t flags = 0;
  std::uint64_t cluster_id = 0;
  std::uint64_t log_id = 0;
  std::uint32_t node = 0;
  std::uint32_t group = 0;
  std::uint64_t generation = 0;  // copy of SegmentHeader::generation
  // The number of times that the WAL had been opened for writing when this frame was written. It never
  // decreases from one frame to the next.
  std::uint32_t epoch = 0;
  std::uint32_t block = 0;  // position in the segment, in 4 KiB blocks
  std::uint64_t lsn = 0;    // log sequence number (LSN); frames are numbered from 1 without gaps
  std::uint64_t term = 0;   // term of the entries; in a reset, the term of last_index
  // The Raft indexes of the first and last entry in the payload. Both are 0 in hard_state and watermark
  // frames. In a reset frame, last_index is the snapshot's last index, and first_index is last_index + 1.
  std::uint64_t first_index = 0;
  std::uint64_t last_index = 0;
  // When this frame was sealed, all frames with an LSN of at most durable_lsn were already durable.
  std::uint64_t durable_lsn = 0;
  // Raft's currentTerm and votedFor (the hard state) when the frame was written. Frames of all kinds have
  // them.
  std::uint64_t vote_term = 0;
  std::uint32_t voted_for = 0;
  std::uint32_t payload_bytes = 0;
  std::uint32_t payload_crc = 0;   // CRC32C of the payload
  std::uint32_t previous_crc = 0;  // header_crc of the previous frame; 0 in a WAL's first frame
  // The Raft commit index when the frame was written, or the index of the WAL's last entry if that was lower.
  // It never decreases between frames. It is 0 if unknown.
  std::uint64_t commit_index = 0;
  std::uint32_t reserved = 0;
  std::uint32_t header_crc = 0;  // CRC32C of the 124 bytes before

  [[nodiscard]] LogIdentity identity() const {
    return {cluster_id, log_id, NodeId{node}, RaftGroupId{group}};
  }
};
static_assert(sizeof(FrameHeader) == kFrameHeaderBytes);
static_assert(offsetof(FrameHeader, cluster_id) == 8);
static_assert(offsetof(FrameHeader, node) == 24);
static_assert(offsetof(FrameHeader, generation) == 32);
static_assert(offsetof(FrameHeader, epoch) == 40);
static_assert(offsetof(FrameHeader, lsn) == 48);
static_assert(offsetof(FrameHeader, durable_lsn) == 80);
static_assert(offsetof(FrameHeader, voted_for) == 96);
static_assert(offsetof(FrameHeader, payload_crc) == 104);
static_assert(offsetof(FrameHeader, commit_index) == 112);
static_assert(offsetof(FrameHeader, header_crc) == 124);
static_assert(std::is_trivially_copyable_v<FrameHeader>);

// The first block of a segment file; the rest of the block is zero.
struct SegmentHeader {
  std::uint32_t magic = kSegmentMagic;
  std::uint16_t version = kFormatVersion;
  std::uint16_t flags = 0;
  std::uint64_t cluster_id = 0;
  std::uint64_t log_id = 0;
  std::uint32_t node = 0;
  std::uint32_t group = 0;
  // The segment's position in the order in which the WAL uses its segments. A file gets a new generation each
  // time it is recycled (reused for new frames).
  std::uint64_t generation = 0;
  std::uint64_t number = 0;  // the number in the file name; never changes
  std::uint64_t segment_bytes = 0;
  std::uint32_t epoch = 0;       // FrameHeader::epoch when this header was written
  std::uint32_t header_crc = 0;  // CRC32C of the 60 bytes before

  [[nodiscard]] LogIdentity identity() const {
    return {cluster_id, log_id, NodeId{node}, RaftGroupId{group}};
  }
};
static_assert(sizeof(SegmentHeader) == 64);
static_assert(offsetof(SegmentHeader, generation) == 32);
static_assert(offsetof(SegmentHeader, header_crc) == 60);
static_assert(std::is_trivially_copyable_v<SegmentHeader>);

// Returns the on-disk size of a frame, including header and padding.
[[nodiscard]] constexpr std::uint32_t frame_bytes(std::uint32_t payload_bytes) {
  return static_cast<std::uint32_t>(align_up(std::uint64_t{kFrameHeaderBytes} + payload_bytes, kBlockBytes));
}

// The result of validating a frame or segment header.
enum class HeaderState : std::uint8_t {
  valid,
  absent,       // the magic number is missing
  damaged,      // the magic number is present, but the checksum or a field is invalid
  unsupported,  // the checksum is valid, but the version is unknown
};
[[nodiscard]] std::string_view to_string(HeaderState state);

// Reads a frame header and validates it. The function does not check the payload, or whether the frame
// belongs at this position in the WAL. `bytes` must hold at least kFrameHeaderBytes.
[[nodiscard]] HeaderState read_frame_header(ByteView bytes, FrameHeader& header);
[[nodiscard]] bool payload_matches(const FrameHeader& header, ByteView payload);

// Completes a frame whose payload is already in place after the header. Sets both checksums in `header`,
// copies the header to `frame`, and zeroes the padding up to frame_bytes(). The function reads the payload
// only if the caller does not pass `payload_crc`.
void seal_frame(std::byte* frame, FrameHeader& header, std::optional<std::uint32_t> payload_crc = {});

// Computes header_crc and writes the header to `block`, which has kSegmentHeaderBytes bytes.
void seal_segment_header(std::byte* block, SegmentHeader& header);
[[nodiscard]] HeaderState read_segment_header(ByteView block, SegmentHeader& header);

}  // namespace esc::logfmt
