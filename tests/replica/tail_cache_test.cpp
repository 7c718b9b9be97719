#include "../../src/replica/partitions/tail_cache.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <cstring>
#include <memory>
#include <vector>

#include "esc/wire/record_batch.h"
#include "held_log.h"

namespace esc::replica {
namespace {

class TailsTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kRingBytes = 1 * kMiB;
  static constexpr int kRecords = 10;

  static std::unique_ptr<Partition> partition(std::uint32_t id) {
    return std::make_unique<Partition>(PartitionIdentity{.id = PartitionId(id), .topic = "orders"},
                                       std::make_unique<HeldLog>());
  }
  // Puts a batch of ten records into the ring, and at the end of the partition.
  std::uint64_t append(Partition& to, WallMs time = 1000) {
    std::vector<std::byte> buffer(1000);
    wire::BatchBuilder builder(buffer);
    for (int i = 0; i < kRecords; ++i) EXPECT_TRUE(builder.append(time, {}, {}));
    buffer.resize(builder.finish().size());
    wire::stamp_base_offset(buffer, to.next_offset().value());
    const auto bytes = static_cast<std::uint32_t>(buffer.size());
    if (!ring_.open_has_room(bytes)) ring_.seal();
    const FrameRing::Allocation allocation = ring_.allocate(bytes, 0);
    EntryRecord& record = ring_.entry(allocation.serial);
    record.body = allocation.entry + logfmt::kEntryHeaderBytes;
    record.body_bytes = bytes;
    std::memcpy(allocation.entry + logfmt::kEntryHeaderBytes, buffer.data(), buffer.size());
    tail_cache_.add(to, allocation.serial);
    return allocation.serial;
  }
  static void commit(Partition& to) { to.set_high_watermark(to.next_offset()); }

  std::unique_ptr<std::byte, FreeApart> memory_{
      static_cast<std::byte*>(std::aligned_alloc(kBlockBytes, kRingBytes))};
  FrameRing ring_{ByteSpan(memory_.get(), kRingBytes), 32 * kKiB};
  TailCache tail_cache_{ring_};
  std::unique_ptr<Partition> one_ = partition(1);
  std::unique_ptr<Partition> two_ = partition(2);
  std::vector<std::byte> buffer_{std::vector<std::byte>(10'000)};
};

TEST_F(TailsTest, readers_get_whole_batches_up_to_the_high_watermark) {
  for (int i = 0; i < 3; ++i) {
    append(*one_);
    append(*two_);
  }
  commit(*one_);
  append(*one_);
  const TailCacheRead read = tail_cache_.read(*one_, Offset(15), buffer_);
  EXPECT_EQ(read.next, Offset(30));
  EXPECT_EQ(read.bytes, 2 * read.needed);
  EXPECT_EQ(wire::BatchView::parse(buffer_)->base_offset(), 10);
  EXPECT_EQ(tail_cache_.bytes_from(*one_, Offset(0), UINT64_MAX), 3 * read.needed);
  EXPECT_EQ(tail_cache_.read(*one_, Offset(30), buffer_).needed, 0u);
  EXPECT_EQ(tail_cache_.read(*two_, Offset(0), buffer_).needed, 0u);
}

TEST_F(TailsTest, a_buffer_that_is_too_small_hears_what_it_needs) {
  append(*one_);
  commit(*one_);
  const TailCacheRead read = tail_cache_.read(*one_, Offset(3), ByteSpan(buffer_).first(10));
  EXPECT_EQ(read.bytes, 0u);
  EXPECT_GT(read.needed, 10u);
  EXPECT_EQ(read.next, Offset(3));
}

TEST_F(TailsTest, offsets_that_are_taken_back_are_given_again) {
  append(*one_);
  commit(*one_);
  const std::uint64_t uncommitted = append(*two_);
  append(*one_);
  append(*one_);
  tail_cache_.take_back(uncommitted);
  EXPECT_EQ(one_->next_offset(), Offset(10));
  EXPECT_EQ(two_->next_offset(), Offset(0));
  EXPECT_TRUE(two_->tail().empty());
  append(*one_);
  EXPECT_EQ(tail_cache_.entry_of(*one_, Offset(19)).base_offset, Offset(10));
}

TEST_F(TailsTest, what_has_left_the_ring_is_served_no_more) {
  const std::uint64_t oldest = append(*one_);
  append(*one_);
  commit(*one_);
  tail_cache_.leave_ring(ring_.entry(oldest));
  EXPECT_FALSE(tail_cache_.has(*one_, Offset(9)));
  EXPECT_TRUE(tail_cache_.has(*one_, Offset(10)));
  tail_cache_.leave_ring(ring_.entry(oldest + 1));
  EXPECT_TRUE(one_->tail().empty());
}

TEST_F(TailsTest, a_deleted_partition_lets_its_entries_go) {
  append(*one_);
  append(*two_);
  append(*one_);
  std::vector<std::uint64_t> gone;
  tail_cache_.dissolve(*one_, [&](std::uint64_t serial) { gone.push_back(serial); });
  EXPECT_EQ(gone, (std::vector<std::uint64_t>{0, 2}));
  EXPECT_EQ(ring_.entry(0).partition, nullptr);
  EXPECT_EQ(ring_.entry(1).partition, two_.get());
}

TEST_F(TailsTest, times_are_looked_up_among_committed_records) {
  append(*one_, 1000);
  append(*one_, 3000);
  commit(*one_);
  append(*one_, 9000);
  EXPECT_EQ(tail_cache_.at_time(*one_, 1001, Offset(0))->base_offset, Offset(10));
  EXPECT_EQ(tail_cache_.at_time(*one_, 500, Offset(10))->base_offset, Offset(10));
  EXPECT_EQ(tail_cache_.at_time(*one_, 3001, Offset(0)), nullptr);
  EXPECT_EQ(tail_cache_.max_timestamp(*one_), 3000);
}

}  // namespace
}  // namespace esc::replica
