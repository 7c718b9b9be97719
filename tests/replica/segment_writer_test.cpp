#include "../../src/replica/partitions/segment_writer.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

#include "held_log.h"

namespace esc::replica {
namespace {

// A partition whose batches hold one record each, and are chained in the ring.
struct Topic {
  explicit Topic(std::uint32_t id)
      : log(new HeldLog),
        partition({.id = PartitionId(id), .topic = "t" + std::to_string(id)},
                  std::unique_ptr<store::PartitionLog>(log)),
        backlog(partition) {
    log->set_bytes(1000);
  }

  HeldLog* log;
  Partition partition;
  SegmentBacklog backlog;
  std::uint64_t newest = kNoEntry;
  Offset next{0};
};

class SegmentWriterTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kRingBytes = 1 * kMiB;
  static constexpr Nanos kLongEnough = 2 * kSecond;

  // Appends a batch to the ring, and returns its number there.
  std::uint64_t append(Topic& topic, std::uint32_t bytes = 1000) {
    if (!ring_.open_has_room(bytes)) ring_.seal();
    const FrameRing::Allocation allocation = ring_.allocate(bytes, 0);
    std::memset(allocation.entry, 0, logfmt::entry_bytes(bytes));
    EntryRecord& record = ring_.entry(allocation.serial);
    record.body = allocation.entry + logfmt::kEntryHeaderBytes;
    record.body_bytes = bytes;
    record.base_offset = record.last_offset = topic.next;
    topic.next = topic.next.next();
    if (topic.newest != kNoEntry) ring_.entry(topic.newest).newer = allocation.serial;
    topic.newest = allocation.serial;
    return allocation.serial;
  }
  void commit(Topic& topic, std::uint64_t serial) { writer_.add(topic.backlog, serial, now_); }
  void produce(Topic& topic, std::uint32_t bytes = 1000) { commit(topic, append(topic, bytes)); }
  std::uint32_t work_at(Nanos now) {
    now_ = now;
    return writer_.do_work(now, SegmentWriter::Pace::lazy);
  }
  std::uint32_t defer_at(Nanos now) {
    now_ = now;
    return writer_.do_work(now, SegmentWriter::Pace::deferring);
  }

  std::unique_ptr<std::byte, FreeApart> memory_{
      static_cast<std::byte*>(std::aligned_alloc(kBlockBytes, kRingBytes))};
  FrameRing ring_{ByteSpan(memory_.get(), kRingBytes), 32 * kKiB};
  std::vector<PartitionId> written_;
  std::vector<std::string> failures_;
  Topic one_{1};
  Topic two_{2};
  SegmentWriter writer_{ring_,
                        {},
                        PartitionActivity(3 * kSecond, 256),
                        {.group = RaftGroupId(0),
                         .directory = "/data",
                         .set_times = [](store::BatchRef&, WallMs) {},
                         .written = [this](Partition& partition) { written_.push_back(partition.id()); },
                         .failed = [this](const std::string& cause) { failures_.push_back(cause); }}};
  Nanos now_ = kSecond;
};

TEST_F(SegmentWriterTest, batches_wait_for_a_second_and_go_in_one_write) {
  produce(one_);
  produce(one_);
  EXPECT_EQ(work_at(now_), 0u);
  EXPECT_EQ(work_at(now_ + kSecond), 1u);
  EXPECT_EQ(one_.log->batches(), 2u);
  EXPECT_FALSE(writer_.idle());
  one_.log->end_append(Errc::ok);
  EXPECT_TRUE(writer_.idle());
  EXPECT_EQ(written_, std::vector{PartitionId(1)});
  EXPECT_TRUE(ring_.entry(0).settled && ring_.entry(1).settled);
}

TEST_F(SegmentWriterTest, what_is_not_committed_is_not_written_though_it_is_linked) {
  produce(one_);
  const std::uint64_t uncommitted = append(one_);
  EXPECT_EQ(work_at(kLongEnough), 1u);
  EXPECT_EQ(one_.log->batches(), 1u);
  one_.log->end_append(Errc::ok);
  EXPECT_TRUE(writer_.idle());
  EXPECT_FALSE(ring_.entry(uncommitted).settled);
  commit(one_, uncommitted);
  EXPECT_EQ(work_at(now_ + kSecond), 1u);
  one_.log->end_append(Errc::ok);
  EXPECT_EQ(one_.log->next_offset(), Offset(2));
}

TEST_F(SegmentWriterTest, a_ring_that_fills_up_is_not_kept_waiting) {
  while (writer_.unwritten_bytes() < kRingBytes * 45 / 100) produce(one_, 20'000);
  EXPECT_EQ(work_at(now_), 0u);
  while (writer_.unwritten_bytes() < kRingBytes * 55 / 100) produce(two_, 20'000);
  EXPECT_EQ(work_at(now_), 2u);
}

TEST_F(SegmentWriterTest, lazily_one_write_is_in_flight_and_urgently_one_of_each_partition) {
  produce(one_);
  produce(two_);
  EXPECT_EQ(work_at(kLongEnough), 1u);
  EXPECT_EQ(work_at(now_), 0u);
  produce(one_);  // behind the one that is being written
  EXPECT_EQ(writer_.do_work(now_, SegmentWriter::Pace::urgent), 1u);
  EXPECT_TRUE(one_.log->append_in_progress() && two_.log->append_in_progress());
}

TEST_F(SegmentWriterTest, more_batches_than_one_write_takes_have_their_turn_next) {
  for (std::size_t i = 0; i < store::kAppendBatchesMax + 1; ++i) produce(one_, 100);
  EXPECT_EQ(work_at(kLongEnough), 1u);
  EXPECT_EQ(one_.log->batches(), store::kAppendBatchesMax);
  one_.log->end_append(Errc::ok);
  EXPECT_EQ(work_at(now_), 1u);
  EXPECT_EQ(one_.log->batches(), 1u);
}

TEST_F(SegmentWriterTest, a_full_disk_is_tried_again_until_it_has_room) {
  produce(one_);
  EXPECT_EQ(work_at(kLongEnough), 1u);
  produce(one_);
  one_.log->end_append(Errc::no_space);
  EXPECT_TRUE(writer_.disk_full());
  EXPECT_TRUE(written_.empty());
  EXPECT_FALSE(ring_.entry(0).settled);
  EXPECT_EQ(writer_.do_work(now_, SegmentWriter::Pace::urgent), 0u);
  EXPECT_EQ(writer_.do_work(now_ + kSecond, SegmentWriter::Pace::urgent), 1u);
  EXPECT_EQ(one_.log->batches(), 2u);  // from the one that did not fit on
  one_.log->end_append(Errc::ok);
  EXPECT_FALSE(writer_.disk_full());
  EXPECT_TRUE(writer_.idle());
}

TEST_F(SegmentWriterTest, the_disk_is_not_full_any_more_when_what_did_not_fit_is_deleted) {
  produce(one_);
  EXPECT_EQ(work_at(kLongEnough), 1u);
  one_.log->end_append(Errc::no_space);
  writer_.drop(one_.backlog);
  EXPECT_TRUE(writer_.idle());
  EXPECT_TRUE(ring_.entry(0).settled);
  EXPECT_EQ(work_at(now_), 0u);
  EXPECT_FALSE(writer_.disk_full());
}

TEST_F(SegmentWriterTest, a_partition_may_be_deleted_while_it_is_written) {
  produce(one_);
  EXPECT_EQ(work_at(kLongEnough), 1u);
  produce(one_);
  writer_.drop(one_.backlog);
  EXPECT_FALSE(ring_.entry(0).settled);  // the write still reads it
  EXPECT_TRUE(ring_.entry(1).settled);
  EXPECT_FALSE(writer_.idle());
  one_.log->end_append(Errc::io_error);
  EXPECT_TRUE(ring_.entry(0).settled);
  EXPECT_TRUE(writer_.idle());
  EXPECT_TRUE(failures_.empty() && written_.empty());
}

TEST_F(SegmentWriterTest, a_failed_write_names_partition_and_cause) {
  produce(one_);
  EXPECT_EQ(work_at(kLongEnough), 1u);
  one_.log->end_append(Errc::io_error);
  ASSERT_EQ(failures_.size(), 1u);
  EXPECT_NE(failures_[0].find("t1-0 failed: EIO at 4096"), std::string::npos);
  EXPECT_FALSE(ring_.entry(0).settled);
  EXPECT_FALSE(writer_.idle());
}

TEST_F(SegmentWriterTest, small_backlogs_are_deferred_for_thirty_seconds_and_written_together) {
  produce(one_);
  produce(two_);
  EXPECT_EQ(defer_at(now_ + 29 * kSecond), 0u);
  EXPECT_EQ(defer_at(now_ + kSecond), 2u);
}

TEST_F(SegmentWriterTest, a_deferred_backlog_that_grows_overtakes_the_others) {
  produce(one_);
  produce(two_);
  EXPECT_EQ(defer_at(kLongEnough), 0u);
  for (int i = 0; i < 4; ++i) produce(two_, 20'000);
  EXPECT_EQ(defer_at(now_), 1u);
  EXPECT_TRUE(two_.log->append_in_progress());
}

TEST_F(SegmentWriterTest, deferred_backlogs_that_grow_are_written_oldest_first) {
  Topic three(3);
  for (Topic* topic : {&one_, &two_, &three}) produce(*topic);
  EXPECT_EQ(defer_at(kLongEnough), 0u);
  for (Topic* topic : {&two_, &one_, &three})
    for (int i = 0; i < 4; ++i) produce(*topic, 20'000);
  for (Topic* topic : {&one_, &two_, &three}) {
    EXPECT_EQ(defer_at(now_), 1u);
    ASSERT_TRUE(topic->log->append_in_progress());
    topic->log->end_append(Errc::ok);
  }
}

TEST_F(SegmentWriterTest, a_grown_backlog_with_the_oldest_frame_goes_before_deferred_ones_that_are_due) {
  produce(one_);
  produce(two_);
  EXPECT_EQ(defer_at(kLongEnough), 0u);
  for (int i = 0; i < 4; ++i) produce(one_, 20'000);
  EXPECT_EQ(defer_at(now_ + 30 * kSecond), 1u);
  EXPECT_TRUE(one_.log->append_in_progress());
}

TEST_F(SegmentWriterTest, deferred_backlogs_are_written_before_the_ring_reaches_its_threshold) {
  produce(one_);
  while (ring_.unsettled_percent() < 65) append(two_);
  EXPECT_EQ(defer_at(kLongEnough), 0u);
  while (ring_.unsettled_percent() < 70) append(two_);
  EXPECT_EQ(defer_at(now_), 1u);
}

TEST_F(SegmentWriterTest, the_write_that_creates_the_first_segment_is_not_deferred) {
  two_.log->set_bytes(0);
  produce(one_);
  produce(two_);
  EXPECT_EQ(defer_at(kLongEnough), 1u);
  EXPECT_TRUE(two_.log->append_in_progress());
}

TEST_F(SegmentWriterTest, a_partition_with_short_retention_is_not_deferred) {
  two_.partition.set_retention({.ms = 60'000});
  produce(one_);
  produce(two_);
  EXPECT_EQ(defer_at(kLongEnough), 1u);
  EXPECT_TRUE(two_.log->append_in_progress());
}

}  // namespace
}  // namespace esc::replica
