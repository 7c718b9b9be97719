#include "esc/replica/frame_ring.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <cstring>
#include <deque>
#include <memory>
#include <string>

#include "esc/base/prng.h"

namespace esc::replica {
namespace {

struct AlignedMemory {
  explicit AlignedMemory(std::size_t bytes)
      : data(static_cast<std::byte*>(std::aligned_alloc(kBlockBytes, bytes))), size(bytes) {}
  ~AlignedMemory() { std::free(data); }
  AlignedMemory(const AlignedMemory&) = delete;
  AlignedMemory& operator=(const AlignedMemory&) = delete;
  [[nodiscard]] ByteSpan span() const { return {data, size}; }
  std::byte* data;
  std::size_t size;
};

constexpr std::uint32_t kFrameBytes = 64 * 1024;

// Seals, writes and applies everything that is there.
void settle(FrameRing& ring) {
  ring.seal();
  while (Frame* frame = ring.next_queued()) {
    ring.mark_writing(*frame);
    frame->state = FrameState::durable;
  }
  for (std::uint64_t at = ring.entry_front(); at < ring.entry_back(); ++at) {
    if (!ring.entry(at).settled) ring.settle(at);
  }
}

TEST(FrameRing, next_payload_predicts_the_addresses_of_the_entries) {
  AlignedMemory memory(4 * std::size_t{kFrameBytes});
  FrameRing ring(memory.span(), kFrameBytes);
  Prng prng(3);
  int predicted = 0;
  for (int round = 0; round < 200; ++round) {
    const auto body = static_cast<std::uint32_t>(prng.below(kFrameBytes / 3));
    const std::uint64_t size = logfmt::entry_bytes(body);
    std::byte* const expected = ring.next_payload(static_cast<std::uint32_t>(2 * size));
    std::byte* const first = ring.allocate(body, 0).entry;
    if (expected != nullptr) {
      ++predicted;
      ASSERT_EQ(first, expected);
      ASSERT_EQ(ring.allocate(body, 0).entry, expected + size);
    }
    EXPECT_EQ(ring.available().bytes, memory.size - logfmt::frame_bytes(ring.open_frame().payload_bytes));
    settle(ring);
    while (ring.bytes_free() < kFrameBytes) ASSERT_TRUE(ring.reclaim_one(UINT64_MAX, [](EntryRecord&) {}));
  }
  EXPECT_GT(predicted, 150);
}

TEST(FrameRing, a_frame_that_is_shortened_forgets_its_crc) {
  AlignedMemory memory(1 << 20);
  FrameRing ring(memory.span(), kFrameBytes);
  for (const Index index : {Index(1), Index(2)}) {
    const auto allocation = ring.allocate(8, 0);
    ring.set_index(allocation.serial, index);
    ring.entry(allocation.serial).body = allocation.entry + logfmt::kEntryHeaderBytes;
  }
  ring.seal();
  ring.next_queued()->payload_crc = 5;
  ring.truncate(Index(2));
  EXPECT_FALSE(ring.next_queued()->payload_crc);
}

TEST(FrameRing, entries_of_one_frame_lie_behind_each_other) {
  AlignedMemory memory(1 << 20);
  FrameRing ring(memory.span(), kFrameBytes);
  const auto first = ring.allocate(100, 0);
  const auto second = ring.allocate(100, 0);
  ASSERT_NE(first.entry, nullptr);
  EXPECT_EQ(second.entry - first.entry, static_cast<std::ptrdiff_t>(logfmt::entry_bytes(100)));
  EXPECT_EQ(second.serial, first.serial + 1);
  EXPECT_EQ(ring.open_frame().entries, 2u);
}

// One entry of the log in a frame of its own.
void append(FrameRing& ring, Index index, std::uint8_t mark) {
  const auto allocation = ring.allocate(8, 0);
  std::memset(allocation.entry + logfmt::kEntryHeaderBytes, mark, 8);
  ring.entry(allocation.serial).body = allocation.entry + logfmt::kEntryHeaderBytes;
  ring.entry(allocation.serial).body_bytes = 8;
  ring.set_index(allocation.serial, index);
  ring.seal();
}

// Its own entry 2, which nobody else had, has made way for that of a later leader, whose term is that of
// entry 1: both go into one message.
TEST(FrameRing, what_was_superseded_is_in_no_slice_of_the_log) {
  AlignedMemory memory(1 << 20);
  FrameRing ring(memory.span(), kFrameBytes);
  append(ring, Index(1), 'a');
  append(ring, Index(2), 'x');
  ring.truncate(Index(2));
  append(ring, Index(2), 'b');
  append(ring, Index(3), 'c');
  std::string log;
  for (Index at(1); at <= Index(3);) {
    const FrameRing::Slice slice = ring.slice(at, Index(3));
    ASSERT_EQ(slice.entries, 1u);
    log += static_cast<char>(slice.data[logfmt::kEntryHeaderBytes]);
    at = at + slice.entries;
  }
  EXPECT_EQ(log, "abc");
  EXPECT_FALSE(ring.holds(Index(4)));
}

// Whatever the ring has been through: the answer is what allocate() then does.
TEST(FrameRing, says_beforehand_whether_it_can_take_an_entry) {
  AlignedMemory memory(256 * 1024);
  FrameRing ring(memory.span(), kFrameBytes);
  Prng prng(11);
  std::uint32_t rejected = 0;
  for (int step = 0; step < 20'000; ++step) {
    const auto body =
        static_cast<std::uint32_t>(prng.chance(1, 4) ? prng.between(8'000, 60'000) : prng.between(0, 3'000));
    const bool own_frame = prng.chance(1, 4);
    const bool expected = ring.can_take(logfmt::entry_bytes(body), 1, own_frame);
    if (own_frame || !ring.open_has_room(body)) ring.seal();
    const bool taken = ring.allocate(body, 0).entry != nullptr;
    ASSERT_EQ(taken, expected) << "step " << step << ", body of " << body;
    if (prng.chance(1, 5)) ring.seal();
    if (taken) continue;
    ++rejected;
    settle(ring);
    for (std::int64_t drop = prng.between(1, 8); drop > 0; --drop) {
      (void)ring.reclaim_one(UINT64_MAX, [](EntryRecord&) {});
    }
  }
  EXPECT_GT(rejected, 100u);
}

TEST(FrameRing, a_full_ring_is_back_pressure_and_reclaiming_makes_room) {
  AlignedMemory memory(256 * 1024);
  FrameRing ring(memory.span(), kFrameBytes);
  std::uint32_t allocated = 0;
  for (;;) {
    if (!ring.open_has_room(8000)) ring.seal();
    if (ring.allocate(8000, 0).entry == nullptr) break;
    ++allocated;
  }
  EXPECT_GE(allocated, 24u);
  EXPECT_FALSE(ring.reclaim_one(UINT64_MAX, [](EntryRecord&) {})) << "nothing is durable yet";
  settle(ring);
  EXPECT_TRUE(ring.reclaim_one(UINT64_MAX, [](EntryRecord&) {}));
  EXPECT_NE(ring.allocate(8000, 0).entry, nullptr);
}

TEST(FrameRing, a_frame_is_reclaimed_only_when_durable_and_settled) {
  AlignedMemory memory(256 * 1024);
  FrameRing ring(memory.span(), kFrameBytes);
  const auto allocation = ring.allocate(100, 0);
  ring.seal();
  Frame* frame = ring.next_queued();
  ring.mark_writing(*frame);
  ring.settle(allocation.serial);
  EXPECT_FALSE(ring.reclaim_one(UINT64_MAX, [](EntryRecord&) {})) << "settled, not durable";
  frame->state = FrameState::durable;
  EXPECT_TRUE(ring.reclaim_one(UINT64_MAX, [](EntryRecord&) {}));
  EXPECT_EQ(ring.bytes_free(), ring.capacity());
}

TEST(FrameRing, the_reserve_is_left_for_those_who_may_use_it) {
  AlignedMemory memory(256 * 1024);
  FrameRing ring(memory.span(), kFrameBytes);
  for (;;) {
    if (!ring.open_has_room(8000)) ring.seal();
    if (ring.allocate(8000, kFrameBytes).entry == nullptr) break;
  }
  ring.seal();
  EXPECT_GE(ring.bytes_free(), kFrameBytes);
  EXPECT_NE(ring.allocate(8000, 0).entry, nullptr);
}

// The naive twin: a list of bodies. Whatever is held must read back unchanged.
TEST(FrameRing, holds_what_was_put_in_through_many_laps) {
  AlignedMemory memory(512 * 1024);
  FrameRing ring(memory.span(), kFrameBytes);
  Prng prng(7);
  std::deque<std::pair<const std::byte*, std::uint8_t>> twin;
  std::uint64_t laps = 0;
  for (int step = 0; step < 20'000; ++step) {
    const auto bytes = static_cast<std::uint32_t>(prng.between(1, 12'000));
    if (!ring.open_has_room(bytes)) ring.seal();
    auto allocation = ring.crowded() ? FrameRing::Allocation{} : ring.allocate(bytes, 0);
    if (allocation.entry == nullptr) {
      settle(ring);
      while (ring.reclaim_one(UINT64_MAX, [&](EntryRecord& record) {
        ASSERT_EQ(record.body, twin.front().first);
        ASSERT_EQ(static_cast<std::uint8_t>(record.body[0]), twin.front().second);
        twin.pop_front();
      })) {
      }
      ++laps;
      continue;
    }
    const auto mark = static_cast<std::uint8_t>(prng.below(256));
    std::memset(allocation.entry + logfmt::kEntryHeaderBytes, mark, bytes);
    EntryRecord& record = ring.entry(allocation.serial);
    record.body = allocation.entry + logfmt::kEntryHeaderBytes;
    record.body_bytes = bytes;
    twin.emplace_back(record.body, mark);
  }
  EXPECT_GT(laps, 100u);
}

}  // namespace
}  // namespace esc::replica
