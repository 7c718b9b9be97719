// Tests that a commit waiter gets the result of its own entries, not of entries that replaced them.
#include <gtest/gtest.h>

#include "cluster_world.h"

namespace esc::replica::test {
namespace {

// A leader appends, is deposed before anybody has the entry, and its caller begins to wait only then: so does
// a produce request whose later batches had no room.
class Deposed : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.boot_all();
    old_ = world_.wait_for_leader();
    ASSERT_NE(old_, nullptr);
    world_.cut_off(*old_);
    const auto index = old_->group->append_command(logfmt::EntryKind::partition_config, PartitionId(0), {});
    ASSERT_TRUE(index);
    old_->group->expect(waiting_, *index);
    ASSERT_TRUE(world_.run_until([&] { return !old_->leading() && world_.leader() != nullptr; }));
    successor_ = world_.leader();
  }

  ClusterWorld world_{3};
  ClusterNode* old_ = nullptr;
  ClusterNode* successor_ = nullptr;
  Waiting waiting_;
};

TEST_F(Deposed, leader_does_not_take_the_successors_entry_for_its_own) {
  for (int i = 0; i < 3; ++i) ASSERT_EQ(world_.commit_one(*successor_), Errc::ok);
  world_.network.unblock_all();
  ASSERT_TRUE(world_.run_until([&] { return old_->group->commit_index() >= waiting_.index; }));
  old_->group->wait_committed(waiting_);
  ASSERT_TRUE(waiting_.ended);
  EXPECT_EQ(waiting_.code, Errc::not_leader);
}

TEST_F(Deposed, leader_does_not_wait_for_the_successors_entry) {
  old_->group->wait_committed(waiting_);
  for (int i = 0; i < 3; ++i) ASSERT_EQ(world_.commit_one(*successor_), Errc::ok);
  world_.network.unblock_all();
  world_.run_for(kSecond);
  ASSERT_TRUE(waiting_.ended);
  EXPECT_EQ(waiting_.code, Errc::not_leader);
}

}  // namespace
}  // namespace esc::replica::test
