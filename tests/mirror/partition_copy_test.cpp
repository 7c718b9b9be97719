// Tests the lag and the problems that a partition reports.
#include "../../src/mirror/partition_copy.h"

#include <gtest/gtest.h>

namespace esc::mirror {
namespace {

// The test's clock. A partition uses no connection.
class CopiedPartition : public testing::Test, Environment {
 protected:
  CopiedPartition() {
    partition_.load({.end = 10});
    partition_.route(1);
    partition_.confirmed_at = confirmed_at_;
    partition_.saw_source_end(10, ms_);
    partition_.pass_check();
  }

  [[nodiscard]] Nanos now() const override { return ms_ * kMillisecond; }
  [[nodiscard]] WallMs wall_ms() const override { return ms_; }
  void after(Nanos, std::function<void()>) override {}
  Task<Result<std::unique_ptr<Link>>> open_local(std::string) override { co_return fail(Errc::closed, ""); }
  Task<Result<std::unique_ptr<Link>>> open_source(catalog::Mirror, std::string) override {
    return open_local({});
  }
  void publish(std::vector<std::byte>) override {}
  void warn(std::string_view, std::string_view) override { ++warnings_; }

  WallMs ms_ = 1'000'000;
  int warnings_ = 0;
  std::shared_ptr<WallMs> confirmed_at_ = std::make_shared<WallMs>(ms_);
  Alarm alarm_{*this};
  MirrorContext context_{*this, alarm_, alarm_};
  PartitionCopy partition_{context_, std::make_shared<CopiedTopic>(), 0};
};

TEST_F(CopiedPartition, the_lag_of_an_idle_partition_counts_from_the_last_fetch) {
  *confirmed_at_ = ms_ += 60'000;
  ms_ += 400;
  EXPECT_EQ(partition_.lag_ms(), 0);
  partition_.uncheck();
  partition_.fail("unreachable");
  ms_ += 2000;
  EXPECT_EQ(partition_.lag_ms(), 2400);
}

TEST_F(CopiedPartition, the_lag_of_a_busy_partition_counts_from_the_last_end_that_it_has_reached) {
  partition_.saw_source_end(20, ms_ += 100);
  partition_.advance(15, 1, 1);
  partition_.saw_source_end(30, ms_ += 100);
  partition_.advance(25, 1, 1);
  ms_ += 50;
  EXPECT_EQ(partition_.lag_records(), 5);
  EXPECT_EQ(partition_.lag_ms(), 150);
}

TEST_F(CopiedPartition, tombstones_are_safe_while_the_copy_was_complete_within_their_retention) {
  partition_.load({.complete_at_ms = 1}, 5000);
  *confirmed_at_ = ms_ += 60'000;
  partition_.saw_source_end(20, ms_ += 5000);
  EXPECT_FALSE(partition_.may_miss_tombstones());
  ++ms_;
  EXPECT_TRUE(partition_.may_miss_tombstones());
  partition_.load({.complete_at_ms = 1});
  EXPECT_FALSE(partition_.may_miss_tombstones()) << "the topic is not compacted";
  for (const WallMs age : {5000, 5001}) {
    PartitionCopy on_new_leader(context_, std::make_shared<CopiedTopic>(), 0);
    on_new_leader.load({.end = 10, .complete_at_ms = ms_ - age}, 5000);
    EXPECT_EQ(on_new_leader.may_miss_tombstones(), age > 5000);
  }
}

TEST_F(CopiedPartition, only_uninterrupted_doubt_stops_it) {
  EXPECT_FALSE(partition_.doubt("lost"));
  EXPECT_EQ(partition_.lasting_problem(), "");
  partition_.fail("unreachable");
  ms_ += 5000;
  EXPECT_EQ(partition_.lasting_problem(), "unreachable");
  EXPECT_FALSE(partition_.doubt("lost"));
  ms_ += 2000;
  EXPECT_TRUE(partition_.doubt("lost"));
  EXPECT_TRUE(partition_.doubt("lost"));
  EXPECT_TRUE(partition_.is_stopped());
  EXPECT_EQ(warnings_, 1);
}

}  // namespace
}  // namespace esc::mirror
