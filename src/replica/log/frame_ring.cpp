#include "esc/replica/frame_ring.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "entries_crc.h"

namespace esc::replica {
namespace {

// Returns the number of entry descriptors. A small ring has one per 512 bytes, and a large ring has one per
// KiB to save memory. With smaller entries, descriptors run out before bytes do.
std::uint64_t entry_records(std::uint64_t ring_bytes) {
  const std::uint64_t records = std::max(ring_bytes / 1024, std::min<std::uint64_t>(ring_bytes / 512, 65536));
  return std::bit_ceil(std::max<std::uint64_t>(records, 64));
}

// Enlarges `slots` until `count` are free, given the descriptors with the numbers `front` to `back`. Returns
// the mask that maps a number to its slot.
template <class Descriptor>
std::uint64_t enlarge(std::vector<Descriptor>& slots, std::uint64_t front, std::uint64_t back,
                      std::uint64_t count) {
  if (back - front + count > slots.size()) {
    std::vector<Descriptor> larger(std::bit_ceil(back - front + count));
    for (std::uint64_t number = front; number < back; ++number)
      larger[number % larger.size()] = std::move(slots[number % slots.size()]);
    slots = std::move(larger);
  }
  return slots.size() - 1;
}

}  // namespace

FrameRing::FrameRing(ByteSpan memory, std::uint32_t frame_bytes_max)
    : memory_(memory.first(memory.size() / kBlockBytes * kBlockBytes)),
      frame_bytes_max_(frame_bytes_max),
      frames_(std::bit_ceil(memory_.size() / kBlockBytes)),
      frame_mask_(frames_.size() - 1),
      entries_(entry_records(memory_.size())),
      entry_mask_(entries_.size() - 1) {
  ESC_ASSERT(is_aligned(frame_bytes_max, kBlockBytes));
  ESC_ASSERT(memory_.size() >= 2 * std::uint64_t{frame_bytes_max});
  ESC_ASSERT(is_aligned(reinterpret_cast<std::uintptr_t>(memory.data()), kBlockBytes));
}

void FrameRing::reserve_descriptors(std::uint64_t count) {
  frame_mask_ = enlarge(frames_, frame_front_, frame_back_, count);
  entry_mask_ = enlarge(entries_, entry_front_, entry_back_, count);
}

// A new frame skips a smaller remainder at the end of the buffer, because small frames cause more flushes.
std::uint64_t FrameRing::useful_frame_bytes(std::uint64_t bytes_needed) const {
  return std::max(bytes_needed, std::min<std::uint64_t>(frame_bytes_max_, memory_.size() / 32));
}

std::byte* FrameRing::next_payload(std::uint32_t payload_bytes) {
  ESC_ASSERT(!open_);
  const std::uint64_t needed = logfmt::frame_bytes(payload_bytes);
  const std::uint64_t offset = back_ % memory_.size();
  if (needed > frame_bytes_max_ || needed > bytes_free() ||
      memory_.size() - offset < useful_frame_bytes(needed))
    return nullptr;
  return memory_.data() + offset + logfmt::kFrameHeaderBytes;
}

// Opens a frame with the largest possible size. seal() releases the unused part.
bool FrameRing::open_new(std::uint64_t bytes_needed, std::uint64_t reserve_bytes) {
  ESC_ASSERT(!open_);
  if (frame_back_ - frame_front_ == frames_.size()) return false;
  const std::uint64_t offset = back_ % memory_.size();
  const std::uint64_t until_end = memory_.size() - offset;
  std::uint64_t skipped = until_end < useful_frame_bytes(bytes_needed) ? until_end : 0;
  const bool must_skip = until_end < bytes_needed;
  if (!must_skip && bytes_free() < skipped + bytes_needed + reserve_bytes) skipped = 0;
  if (bytes_free() < skipped + bytes_needed + reserve_bytes) return false;
  const std::uint64_t contiguous = skipped != 0 ? memory_.size() : until_end;
  const std::uint64_t room =
      std::min({contiguous, bytes_free() - skipped - reserve_bytes, std::uint64_t{frame_bytes_max_}});
  Frame& opened = frame(frame_back_);
  // Skipped bytes count toward the previous frame, if there is one.
  if (skipped != 0) {
    if (frame_front_ == frame_back_) {
      front_ += skipped;
    } else {
      frame(frame_back_ - 1).bytes_reserved += static_cast<std::uint32_t>(skipped);
    }
    back_ += skipped;
  }
  opened = Frame{};
  opened.position = back_;
  opened.bytes_reserved = static_cast<std::uint32_t>(room / kBlockBytes * kBlockBytes);
  opened.first_serial = entry_back_;
  opened.frame = memory_.data() + back_ % memory_.size();
  back_ += opened.bytes_reserved;
  ++frame_back_;
  open_ = true;
  return true;
}

bool FrameRing::can_take(std::uint64_t payload_bytes, std::uint64_t entries, bool own_frame) const {
  if (entries_free() < entries) return false;
  if (open_ && !own_frame && payload_bytes <= open_bytes_free()) return true;
  const std::uint64_t back = used_back();
  if (frames_free() == 0) return false;
  const std::uint64_t needed = align_up(logfmt::kFrameHeaderBytes + payload_bytes, kBlockBytes);
  const std::uint64_t until_end = memory_.size() - back % memory_.size();
  const std::uint64_t skipped = until_end < needed ? until_end : 0;
  return memory_.size() - (back - front_) >= skipped + needed;
}

std::uint64_t FrameRing::used_back() const {
  if (!open_) return back_;
  const Frame& current = frame(frame_back_ - 1);
  return current.position + (current.apart == nullptr ? logfmt::frame_bytes(current.payload_bytes) : 0);
}

// open_new() skips less than one frame.
std::uint64_t FrameRing::bytes_usable_for(std::uint64_t payload_bytes) const {
  const std::uint64_t back = used_back();
  const std::uint64_t unused = memory_.size() - (back - front_);
  const std::uint64_t until_end = memory_.size() - back % memory_.size();
  if (until_end >= payload_bytes + 2 * std::uint64_t{frame_bytes_max_}) return unused;
  return unused - std::min({unused, until_end, std::uint64_t{frame_bytes_max_}});
}

FrameRing::Available FrameRing::available() {
  for (needed_front_ = std::max(needed_front_, frame_front_); needed_front_ < frame_back_; ++needed_front_) {
    const Frame& oldest = frame(needed_front_);
    if (oldest.state == FrameState::durable && oldest.unsettled == 0) continue;
    return {memory_.size() - (used_back() - oldest.position),
            entries_.size() - (entry_back_ - oldest.first_serial), &oldest};
  }
  return {memory_.size(), entries_.size(), nullptr};
}

FrameRing::Allocation FrameRing::allocate(std::uint32_t body_bytes, std::uint64_t reserve_bytes) {
  const std::uint64_t bytes = logfmt::entry_bytes(body_bytes);
  if (entry_back_ - entry_front_ == entries_.size()) return {};
  ESC_ASSERT(open_has_room(body_bytes));
  if (!open_ && !open_new(align_up(logfmt::kFrameHeaderBytes + bytes, kBlockBytes), reserve_bytes)) return {};
  return add_entry(bytes);
}

FrameRing::Allocation FrameRing::allocate_on_heap(std::uint32_t body_bytes, std::uint64_t payload_bytes) {
  ESC_ASSERT(!open_);
  if (entries_free() == 0 || frames_free() == 0) return {};
  const std::uint64_t bytes = logfmt::entry_bytes(body_bytes);
  Frame& opened = frame(frame_back_);
  opened = Frame{};
  const std::uint64_t room =
      std::min<std::uint64_t>(payload_bytes, frame_bytes_max_ - logfmt::kFrameHeaderBytes);
  opened.apart_bytes = align_up(logfmt::kFrameHeaderBytes + std::max(bytes, room), kBlockBytes);
  opened.apart.reset(static_cast<std::byte*>(std::aligned_alloc(kBlockBytes, opened.apart_bytes)));
  ESC_ASSERT_MSG(opened.apart != nullptr, "out of memory for a large entry");
  opened.frame = opened.apart.get();
  opened.position = back_;
  opened.first_serial = entry_back_;
  apart_bytes_ += opened.apart_bytes;
  ++frame_back_;
  open_ = true;
  return add_entry(bytes);
}

void FrameRing::drop_apart(Frame& frame) {
  apart_bytes_ -= std::exchange(frame.apart_bytes, 0);
  frame.apart.reset();
}

FrameRing::Allocation FrameRing::add_entry(std::uint64_t bytes) {
  Frame& current = open_frame();
  std::byte* entry = current.frame + logfmt::kFrameHeaderBytes + current.payload_bytes;
  current.payload_bytes += static_cast<std::uint32_t>(bytes);
  ++current.entries;
  ++current.unsettled;
  const std::uint64_t serial = entry_back_++;
  this->entry(serial) = EntryRecord{.frame = frame_back_ - 1};
  return {entry, serial};
}

void FrameRing::seal() {
  if (!open_) return;
  Frame& current = open_frame();
  ESC_ASSERT(current.entries > 0);
  const auto used = static_cast<std::uint32_t>(
      align_up(std::uint64_t{logfmt::kFrameHeaderBytes} + current.payload_bytes, kBlockBytes));
  ESC_ASSERT(used <= current.bytes_reserved || current.apart != nullptr);
  if (current.apart == nullptr) {
    back_ -= current.bytes_reserved - used;
    current.bytes_reserved = used;
  }
  current.state = FrameState::queued;
  open_ = false;
}

Frame* FrameRing::next_queued() {
  return write_next_ == sealed_back() ? nullptr : &frame(write_next_);
}

void FrameRing::mark_writing(Frame& frame) {
  ESC_ASSERT(&frame == next_queued() && frame.state == FrameState::queued);
  // An empty frame was entirely superseded while queued and needs no write.
  frame.state = frame.payload_bytes == 0 ? FrameState::durable : FrameState::writing;
  ++write_next_;
}

void FrameRing::set_index(std::uint64_t serial, Index index) {
  entry(serial).index = index;
  if (!runs_.empty() && runs_.back().first_index + (serial - runs_.back().first_serial) == index) return;
  // Drop the runs of reclaimed entries, and the oldest run if the list is full.
  while (runs_.size() > 1 && (runs_[1].first_serial <= entry_front_ || runs_.full())) runs_.erase_at(0);
  runs_.push_back({serial, index});
}

std::uint64_t FrameRing::serial_of(Index index) const {
  for (std::size_t i = runs_.size(); i-- > 0;) {
    const IndexRun& run = runs_[i];
    if (index < run.first_index) continue;
    // The search goes from newest to oldest, so a run that supersedes this one would have matched first.
    const std::uint64_t serial = run.first_serial + (index - run.first_index);
    const std::uint64_t end = i + 1 < runs_.size() ? runs_[i + 1].first_serial : entry_back_;
    if (serial < entry_front_ || serial >= end || entry(serial).superseded) return kNoEntry;
    return serial;
  }
  return kNoEntry;
}

std::uint64_t FrameRing::frame_of(std::uint64_t serial) const {
  ESC_ASSERT(serial >= entry_front_ && serial < entry_back_);
  return entry(serial).frame;
}

void FrameRing::settle(std::uint64_t serial) {
  EntryRecord& record = entry(serial);
  ESC_ASSERT(!record.settled);
  record.settled = true;
  Frame& holder = frame(frame_of(serial));
  ESC_ASSERT(holder.unsettled > 0);
  --holder.unsettled;
}

std::uint64_t FrameRing::unsettled_percent() {
  unsettled_front_ = std::max(unsettled_front_, frame_front_);
  while (unsettled_front_ < sealed_back() && frame(unsettled_front_).unsettled == 0) ++unsettled_front_;
  unsettled_front_ = std::min(unsettled_front_, frame_back_);  // the open frame may be gone
  if (unsettled_front_ == frame_back_) return 0;
  const Frame& oldest = frame(unsettled_front_);
  return std::max({(back_ - oldest.position) * 100 / memory_.size(),
                   (entry_back_ - oldest.first_serial) * 100 / entries_.size(),
                   (frame_back_ - unsettled_front_) * 100 / frames_.size()});
}

// Removes the newest entry from the open frame, and removes the frame if it becomes empty.
void FrameRing::pop_open() {
  Frame& current = open_frame();
  const EntryRecord& record = entry(entry_back_ - 1);
  current.payload_bytes -=
      static_cast<std::uint32_t>(logfmt::entry_bytes(record.body_bytes + record.ids_bytes));
  --current.entries;
  if (!record.settled) --current.unsettled;
  --entry_back_;
  if (!runs_.empty() && runs_.back().first_serial == entry_back_) runs_.pop_back();
  if (current.entries == 0) {
    back_ = current.position;
    drop_apart(current);
    --frame_back_;
    open_ = false;
  } else {
    current.last_index = entry(entry_back_ - 1).index;
  }
}

void FrameRing::truncate(Index from) {
  for (std::uint64_t at = entry_back_; at-- > entry_front_;) {
    EntryRecord& record = entry(at);
    if (record.superseded) continue;
    if (record.index < from) return;
    ESC_ASSERT(record.partition == nullptr);
    if (open_ && at >= open_frame().first_serial) {
      pop_open();
    } else {
      record.superseded = true;
      if (!record.settled) settle(at);  // already settled if its partition was deleted
      Frame& holder = frame(frame_of(at));
      if (holder.state != FrameState::queued) continue;
      // The frame is not written yet, so shorten it.
      holder.payload_bytes = static_cast<std::uint32_t>(record.body - holder.frame) -
                             logfmt::kEntryHeaderBytes - logfmt::kFrameHeaderBytes;
      holder.last_index = record.index.prev();
      holder.payload_crc.reset();
    }
  }
}

FrameRing::Slice FrameRing::slice(Index first, Index last, std::uint64_t bytes_max) const {
  const std::uint64_t serial = serial_of(first);
  ESC_ASSERT(serial != kNoEntry && first <= last);
  const std::uint64_t number = frame_of(serial);
  const Frame& holder = frame(number);
  std::uint64_t end = std::min(serial + (last - first) + 1, holder.first_serial + holder.entries);
  while (entry(end - 1).superseded) --end;
  const std::byte* const start = entry(serial).body - logfmt::kEntryHeaderBytes;
  const auto end_of = [](const EntryRecord& newest) {
    return newest.body - logfmt::kEntryHeaderBytes +
           logfmt::entry_bytes(newest.body_bytes + newest.ids_bytes);
  };
  const std::byte* stop = end_of(entry(end - 1));
  while (end > serial + 1 && static_cast<std::uint64_t>(stop - start) > bytes_max)
    stop = end_of(entry(--end - 1));
  return {start, static_cast<std::uint32_t>(stop - start), static_cast<std::uint32_t>(end - serial), number};
}

std::uint32_t FrameRing::crc_of(const Slice& part) const {
  const Frame& holder = frame(part.frame);
  if (holder.payload_crc && part.bytes == holder.payload_bytes) return *holder.payload_crc;
  return entries_crc({part.data, part.bytes});
}

}  // namespace esc::replica
