// Disks that are full on several nodes at once. What frees space must go on: an election, a deletion, the end
// of the process.
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

class FullDisks : public testing::Test {
 protected:
  static constexpr std::uint64_t kRoom = 300 * kKiB;

  void SetUp() override {
    world_.boot_all();
    ASSERT_TRUE(world_.run_until([&] { return world_.whole(); }));
    ASSERT_NO_FATAL_FAILURE(create_partition(world_, 16 * kKiB));
    for (int i = 0; i < 50; ++i) append(world_, 2000);
    world_.run_for(kSecond);
  }
  static void limit(ClusterNode& node, std::uint64_t room = kRoom) {
    node.fs.set_capacity(node.fs.used_bytes() + room);
  }
  void limit_all() {
    for (const auto& node : world_.nodes) limit(*node);
  }
  // Until nothing has been taken for ten seconds.
  void produce_until_stuck() {
    for (Nanos last = world_.clock.now(); world_.clock.now() - last < 10 * kSecond;) {
      ClusterNode* const leader = world_.leader();
      if (leader != nullptr && append_record(*leader, 2000)) last = world_.clock.now();
      world_.run_for(5 * kMillisecond);
    }
  }
  void expect_a_deletion_makes_room() {
    ASSERT_TRUE(world_.run_until([&] { return world_.leader() != nullptr; }, 60 * kSecond));
    std::expected<Index, Errc> index = std::unexpected(Errc::busy);
    EXPECT_TRUE(world_.run_until(
        [&] {
          if (world_.leader() != nullptr) index = world_.leader()->group->delete_partition(kLogged);
          return index.has_value();
        },
        30 * kSecond));
    EXPECT_TRUE(world_.run_until(
        [&] {
          ClusterNode* const leader = world_.leader();
          return leader != nullptr && leader->group->find(kLogged) == nullptr &&
                 leader->group->accepting() == Errc::ok;
        },
        60 * kSecond))
        << "producers are refused although the partition is deleted";
  }

  ClusterWorld world_{3, 1};
};

TEST_F(FullDisks, a_leader_deletes) {
  limit_all();
  produce_until_stuck();
  expect_a_deletion_makes_room();
}

TEST_F(FullDisks, the_next_leader_deletes) {
  limit_all();
  produce_until_stuck();
  ClusterNode* const leader = world_.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  leader->crash();
  expect_a_deletion_makes_room();
}

TEST_F(FullDisks, a_node_ends_in_order) {
  limit_all();
  produce_until_stuck();
  for (const auto& node : world_.nodes) node->group->begin_shutdown();
  EXPECT_TRUE(world_.run_until(
      [&] {
        return std::ranges::all_of(world_.nodes, [](const auto& node) { return node->group->stopped(); });
      },
      5 * kSecond));
}

TEST_F(FullDisks, a_follower_stops_although_its_wal_has_no_room_for_received_entries) {
  ClusterNode& follower = *world_.nodes[world_.nodes[0].get() == world_.leader() ? 1 : 0];
  limit(follower, 0);
  for (int i = 0; i < 200; ++i) {
    (void)append_record(*world_.leader(), 2000);
    world_.run_for(20 * kMillisecond);
  }
  ASSERT_TRUE(follower.group->ring().has_queued());
  follower.group->begin_shutdown();
  EXPECT_TRUE(world_.run_until([&] { return follower.group->stopped(); }, 5 * kSecond));
}

}  // namespace
}  // namespace esc::replica::test
