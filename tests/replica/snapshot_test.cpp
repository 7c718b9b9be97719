// A node learns the group by snapshot while, or after, records are deleted.
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

class Learning : public testing::Test {
 protected:
  static constexpr int kRecords = 320;

  // The log of the others no longer reaches back to what `away_` has.
  void leave_behind(bool with_new_disk) {
    for (const auto& node : world_.nodes) node->options.copy_bytes_per_second = 8 * kMiB;
    world_.boot_all();
    ASSERT_TRUE(world_.run_until([&] { return world_.whole(); }));
    ASSERT_NO_FATAL_FAILURE(create_partition(world_, 16 * kKiB));
    for (int i = 0; i < 20; ++i) append(world_, 2000);
    world_.run_for(2 * kSecond);
    away_ = &world_.node(world_.leader()->number % 3 + 1);
    if (with_new_disk) {
      world_.replace_disk(away_->number);
    } else {
      away_->crash();
    }
    for (int i = 20; i < kRecords; ++i) {
      append(world_, 2000);
      if (i % 100 == 19) world_.run_for(2 * kSecond);
    }
  }
  void delete_before(Offset start) {
    ASSERT_TRUE(world_.wait_for_leader()->group->propose_log_start(kLogged, start).has_value());
    world_.run_for(2 * kSecond);
  }
  [[nodiscard]] bool learns() {
    return world_.run_until(
        [&] {
          ClusterNode* const leader = world_.leader();
          return world_.whole() && leader != nullptr &&
                 away_->group->commit_index() == leader->group->commit_index() &&
                 away_->group->find(kLogged)->high_watermark() == Offset(kRecords);
        },
        60 * kSecond);
  }

  ClusterWorld world_{3, 5};
  ClusterNode* away_ = nullptr;
};

TEST_F(Learning, a_new_disk_when_the_log_starts_within_a_segment) {
  ASSERT_NO_FATAL_FAILURE(leave_behind(true));
  ASSERT_NO_FATAL_FAILURE(delete_before(Offset(300)));
  world_.boot(away_->number);
  EXPECT_TRUE(learns());
  EXPECT_EQ(away_->group->find(kLogged)->log_start_offset(), Offset(300));
}

TEST_F(Learning, an_old_disk_when_the_log_starts_within_a_segment) {
  ASSERT_NO_FATAL_FAILURE(leave_behind(false));
  ASSERT_NO_FATAL_FAILURE(delete_before(Offset(300)));
  world_.boot(away_->number);
  EXPECT_TRUE(learns());
}

TEST_F(Learning, everything_is_deleted) {
  ASSERT_NO_FATAL_FAILURE(leave_behind(true));
  ASSERT_NO_FATAL_FAILURE(delete_before(Offset(kRecords)));
  world_.boot(away_->number);
  EXPECT_TRUE(learns());
}

TEST_F(Learning, records_are_deleted_while_its_disk_is_full) {
  ASSERT_NO_FATAL_FAILURE(leave_behind(false));
  away_->fs.set_capacity(away_->fs.used_bytes() + 150 * kKiB);
  world_.boot(away_->number);
  world_.run_for(3 * kSecond);
  EXPECT_LT(away_->group->find(kLogged)->high_watermark(), Offset(kRecords));
  ASSERT_NO_FATAL_FAILURE(delete_before(Offset(294)));
  away_->fs.set_capacity(UINT64_MAX);
  EXPECT_TRUE(learns());
  EXPECT_EQ(away_->failure, "");
}

}  // namespace
}  // namespace esc::replica::test
