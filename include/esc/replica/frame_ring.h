// A ring buffer that holds the newest frames of a Raft group in log order. A frame is a run of Raft log
// entries that is written to the WAL as one unit. An EntryRecord describes each entry in the ring.
//
// The ring is both the WAL's write buffer and the read cache for recent batches, so each batch is copied into
// it only once. Frames are reclaimed oldest first, once they are durable and all their entries are settled.
// An entry is settled when its batch is in a segment file or its command has been applied.
//
//   reclaimed | durable, settled | durable, not settled | writing | queued | open | free
//             ^front                                                              ^back
//
// An entry that exceeds the maximum frame size gets a heap-allocated frame (called "apart" in identifiers).
// So do uncommitted entries that come from a larger ring and must be accepted although this one is full. Such
// a frame keeps its position in log order, and its memory is freed when it is reclaimed.
//
// Threading: one CPU core. Memory: the caller owns the buffer, which must be aligned to kBlockBytes. The
// constructor and reserve_descriptors() allocate the descriptors. When the ring is full, allocate() returns a
// null entry as backpressure.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/fixed_vector.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/logfmt/entry.h"
#include "esc/logfmt/frame.h"
#include "esc/raft/effects.h"
#include "esc/wal/log.h"

namespace esc::replica {

class Partition;

inline constexpr std::uint64_t kNoEntry = UINT64_MAX;

// The descriptor of one entry in the ring. Entries have consecutive serial numbers. Unlike Raft indexes,
// these numbers start over when the process restarts. A descriptor's slot is its serial number modulo the
// number of slots.
struct EntryRecord {
  Index index;
  std::uint64_t frame = 0;  // number of the frame that holds the entry
  const std::byte* body = nullptr;
  // The size of the body, without the event ids (deduplication keys) that may follow a batch.
  std::uint32_t body_bytes = 0;
  std::uint32_t ids_bytes = 0;  // size of those event ids, including the padding before them
  logfmt::EntryKind kind = logfmt::EntryKind::none;
  bool settled = false;     // the entry was written to a segment, applied or superseded
  bool superseded = false;  // a new leader truncated the entry from the Raft log
  PartitionId partition_id;
  // The partition in which the batch occupies offsets. Null if the entry occupies no offsets or the partition
  // was deleted.
  Partition* partition = nullptr;
  Offset base_offset;
  Offset last_offset;
  WallMs max_timestamp = 0;
  std::uint64_t newer = kNoEntry;  // serial number of the partition's next entry
  std::uint64_t older = kNoEntry;  // serial number of the partition's previous entry, if still in the ring
};

// Returns the entry's header, which precedes its body in memory.
[[nodiscard]] inline logfmt::EntryHeader header_of(const EntryRecord& record) {
  logfmt::EntryHeader header;
  std::memcpy(&header, record.body - logfmt::kEntryHeaderBytes, sizeof header);
  return header;
}

enum class FrameState : std::uint8_t { open, queued, writing, durable };

struct FreeApart {
  void operator()(std::byte* bytes) const { std::free(bytes); }
};

struct Frame : wal::FrameWrite {
  raft::WriteMark mark;  // passed to raft::Core when the frame is durable
  // True once raft::Core has added the entries to its log. False while a leader is still filling the frame.
  bool proposed = false;
  std::uint64_t position = 0;        // logical byte position; the buffer offset is this modulo the ring size
  std::uint32_t bytes_reserved = 0;  // ring bytes occupied from `position`; 0 if heap-allocated
  std::unique_ptr<std::byte, FreeApart> apart;
  std::uint64_t apart_bytes = 0;
  FrameState state = FrameState::open;
  Nanos opened = 0;
  std::uint64_t first_serial = 0;
  std::uint32_t entries = 0;
  std::uint32_t unsettled = 0;  // entries whose `settled` is false
};

// Descriptors that a follower keeps free when it accepts entries, and the part of a small ring that they
// describe.
inline constexpr std::uint64_t kEntriesSpare = 64;
inline constexpr std::uint64_t kFramesSpare = 8;
inline constexpr std::uint64_t kBytesSpare = kFramesSpare * kBlockBytes;

class FrameRing {
 public:
  // `frame_bytes_max` bounds one frame, header and padding included.
  FrameRing(ByteSpan memory, std::uint32_t frame_bytes_max);

  // Returns false if a frame is open and the body does not fit in it. The caller must then seal() first.
  [[nodiscard]] bool open_has_room(std::uint32_t body_bytes) const {
    return !open_ || logfmt::entry_bytes(body_bytes) <= open_bytes_free();
  }
  // allocate() reserves space for one entry in the open frame, and opens a frame if necessary. It requires
  // open_has_room() and leaves `reserve_bytes` of the ring free. `entry` is null if the ring is full.
  // Otherwise the caller writes the header and body at `entry` and fills in the EntryRecord of `serial`.
  struct Allocation {
    std::byte* entry = nullptr;
    std::uint64_t serial = 0;
  };
  [[nodiscard]] Allocation allocate(std::uint32_t body_bytes, std::uint64_t reserve_bytes);
  // Like allocate(), but opens a heap-allocated frame with room for up to `payload_bytes` of entries,
  // including this one. No frame may be open, and the caller must limit the number of such frames. Returns a
  // null entry if no descriptor is free.
  [[nodiscard]] Allocation allocate_on_heap(std::uint32_t body_bytes, std::uint64_t payload_bytes = 0);
  // Adds descriptors until `count` of each kind are free. The existing ones move, so the WAL must not be
  // writing a frame.
  void reserve_descriptors(std::uint64_t count);
  // Returns true if the body would fit in an empty frame.
  [[nodiscard]] bool fits(std::uint64_t body_bytes) const {
    return logfmt::entry_bytes(body_bytes) + logfmt::kFrameHeaderBytes <= frame_bytes_max_;
  }

  // Returns true if the given number of entries, with a total size of `payload_bytes`, fits in the open frame
  // or in a new frame. Set `own_frame` if the entries need a new frame because their term differs from that
  // of the open frame.
  [[nodiscard]] bool can_take(std::uint64_t payload_bytes, std::uint64_t entries = 1,
                              bool own_frame = false) const;

  // Returns the bytes that are certain to be usable for `payload_bytes` of entries. They include the unused
  // part of the open frame, and exclude the end of the buffer if those entries might skip it.
  [[nodiscard]] std::uint64_t bytes_usable_for(std::uint64_t payload_bytes) const;
  // available() returns the space that would be free if all reclaimable frames were reclaimed.
  struct Available {
    std::uint64_t bytes = 0;
    std::uint64_t entries = 0;
    const Frame* oldest_needed = nullptr;  // the first frame that is not reclaimable, if there is one
  };
  [[nodiscard]] Available available();

  // Returns the address at which allocate() will put the next `payload_bytes` of entries, contiguously in a
  // new frame, or null if that is not certain. No frame may be open. The next allocation overwrites that
  // memory.
  [[nodiscard]] std::byte* next_payload(std::uint32_t payload_bytes);

  // Closes the open frame, if there is one, and queues it for writing.
  void seal();
  [[nodiscard]] bool has_open() const { return open_; }
  // Valid while has_open().
  [[nodiscard]] Frame& open_frame() { return frame(frame_back_ - 1); }
  // Returns the oldest queued frame, or null. mark_writing() removes it from the queue.
  [[nodiscard]] Frame* next_queued();
  [[nodiscard]] bool has_queued() const { return write_next_ != sealed_back(); }
  [[nodiscard]] std::uint32_t queued() const {
    return static_cast<std::uint32_t>(sealed_back() - write_next_);
  }
  void mark_writing(Frame& frame);

  [[nodiscard]] EntryRecord& entry(std::uint64_t serial) { return entries_[serial & entry_mask_]; }
  [[nodiscard]] const EntryRecord& entry(std::uint64_t serial) const {
    return entries_[serial & entry_mask_];
  }
  [[nodiscard]] std::uint64_t entry_front() const { return entry_front_; }  // oldest serial number
  [[nodiscard]] std::uint64_t entry_back() const { return entry_back_; }    // one past the newest

  // Assigns the entry's Raft index. Call it once per entry, in order. Indexes must be consecutive except
  // after truncate().
  void set_index(std::uint64_t serial, Index index);
  // Returns true if the entry with this Raft index is in the ring.
  [[nodiscard]] bool holds(Index index) const { return serial_of(index) != kNoEntry; }

  // Marks the entry as settled, which may make its frame reclaimable.
  void settle(std::uint64_t serial);

  // Removes the entries at and above `from` from the Raft log. These entries must not have been applied.
  // Those in the open frame are discarded at once. Those in sealed frames are marked as superseded and stay
  // in memory until their frame is reclaimed.
  void truncate(Index from);

  // slice() returns encoded entries that are contiguous in one frame, from `first` up to at most `last`.
  // `first` must be in the ring. The slice ends early at a superseded entry or at the end of the frame.
  struct Slice {
    const std::byte* data = nullptr;
    std::uint32_t bytes = 0;
    std::uint32_t entries = 0;
    // The number of the frame that holds the entries. To keep that frame in memory, pass the number as
    // `limit` to reclaim_one().
    std::uint64_t frame = 0;
  };
  [[nodiscard]] Slice slice(Index first, Index last, std::uint64_t bytes_max = UINT64_MAX) const;

  // Returns the CRC-32C of the slice's bytes.
  [[nodiscard]] std::uint32_t crc_of(const Slice& part) const;

  // Drops the oldest frame if the frame is durable, all its entries are settled, and its number is below
  // `limit`. Calls `on_entry(EntryRecord&)` for each entry of the dropped frame, oldest first. Returns false
  // if no frame was dropped.
  template <class F>
  bool reclaim_one(std::uint64_t limit, F&& on_entry) {
    if (frame_front_ == frame_back_ || frame_front_ >= limit) return false;
    Frame& oldest = frame(frame_front_);
    if (oldest.state != FrameState::durable || oldest.unsettled != 0) return false;
    for (std::uint32_t i = 0; i < oldest.entries; ++i) on_entry(entry(entry_front_++));
    front_ = oldest.position + oldest.bytes_reserved;
    drop_apart(oldest);
    ++frame_front_;
    return true;
  }

  // Returns the percentage of the ring that is occupied by the oldest frame with an unsettled entry and by
  // all later frames. The result is the highest of the percentages for bytes (including headers and padding),
  // entry descriptors and frame descriptors.
  [[nodiscard]] std::uint64_t unsettled_percent();
  // Returns true if entry or frame descriptors are running out, which happens with many small entries.
  [[nodiscard]] bool crowded() const {
    return entry_back_ - entry_front_ > entries_.size() - entries_.size() / 8 ||
           frame_back_ - frame_front_ > frames_.size() - frames_.size() / 8;
  }
  [[nodiscard]] std::uint64_t entries_free() const { return entries_.size() - (entry_back_ - entry_front_); }
  [[nodiscard]] std::uint64_t frames_free() const { return frames_.size() - (frame_back_ - frame_front_); }
  [[nodiscard]] std::uint64_t frame_front() const { return frame_front_; }  // oldest frame number
  [[nodiscard]] std::uint64_t bytes_free() const { return memory_.size() - (back_ - front_); }
  [[nodiscard]] std::uint64_t capacity() const { return memory_.size(); }
  [[nodiscard]] std::uint64_t entry_capacity() const { return entries_.size(); }
  [[nodiscard]] std::uint32_t frame_bytes_max() const { return frame_bytes_max_; }
  [[nodiscard]] std::uint64_t apart_bytes() const { return apart_bytes_; }  // total of heap-allocated frames

 private:
  // A run of entries whose indexes and serial numbers are both consecutive. It ends where the next run
  // begins.
  struct IndexRun {
    std::uint64_t first_serial = 0;
    Index first_index;
  };
  static constexpr std::size_t kIndexRunsMax = 32;

  [[nodiscard]] Frame& frame(std::uint64_t number) { return frames_[number & frame_mask_]; }
  [[nodiscard]] const Frame& frame(std::uint64_t number) const { return frames_[number & frame_mask_]; }
  // Returns the serial number for a Raft index, or kNoEntry if the entry is not in the ring.
  [[nodiscard]] std::uint64_t serial_of(Index index) const;
  [[nodiscard]] std::uint64_t frame_of(std::uint64_t serial) const;
  [[nodiscard]] std::uint64_t open_bytes_free() const {
    const Frame& current = frame(frame_back_ - 1);
    if (current.apart_bytes > frame_bytes_max_) return 0;  // an oversized entry stays alone
    return current.bytes_reserved + current.apart_bytes - logfmt::kFrameHeaderBytes - current.payload_bytes;
  }
  void pop_open();
  void drop_apart(Frame& frame);
  Allocation add_entry(std::uint64_t bytes);
  [[nodiscard]] std::uint64_t sealed_back() const { return open_ ? frame_back_ - 1 : frame_back_; }
  // Returns the position at which the free space begins once the open frame is sealed.
  [[nodiscard]] std::uint64_t used_back() const;
  [[nodiscard]] std::uint64_t useful_frame_bytes(std::uint64_t bytes_needed) const;
  bool open_new(std::uint64_t bytes_needed, std::uint64_t reserve_bytes);

  ByteSpan memory_;
  std::uint32_t frame_bytes_max_;
  std::vector<Frame> frames_;
  std::uint64_t frame_mask_;
  std::vector<EntryRecord> entries_;
  std::uint64_t entry_mask_;

  std::uint64_t apart_bytes_ = 0;
  std::uint64_t front_ = 0;  // logical byte positions, which do not wrap
  std::uint64_t back_ = 0;
  std::uint64_t frame_front_ = 0;  // frame numbers
  std::uint64_t frame_back_ = 0;
  std::uint64_t write_next_ = 0;       // the next frame to hand to the WAL
  std::uint64_t unsettled_front_ = 0;  // all frames with a lower number contain only settled entries
  std::uint64_t needed_front_ = 0;     // all frames with a lower number are reclaimable
  std::uint64_t entry_front_ = 0;
  std::uint64_t entry_back_ = 0;
  FixedVector<IndexRun, kIndexRunsMax> runs_;  // ascending by serial
  bool open_ = false;
};

}  // namespace esc::replica
