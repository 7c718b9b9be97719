// Tests the consumer groups that a mirror copies.
#include "state_values.h"
#include "world.h"

namespace esc::coord::test {
namespace {

class CopiedGroups : public testing::Test {
 protected:
  static constexpr std::int64_t kRetentionMs = 604'800'000;

  struct MirrorTopics final : Topics {
    [[nodiscard]] bool still_mirrors(std::uint64_t, std::string_view) const override { return follows; }
    bool follows = true;
  };

  Token begin_copy(std::uint64_t round, const std::map<std::int32_t, std::int64_t>& offsets) {
    std::vector<OffsetToCommit> changes;
    changes.reserve(offsets.size());
    for (const auto& [partition, offset] : offsets)
      changes.push_back({.topic = "t", .partition = partition, .offset = offset});
    world_.at_now().copy_offsets(++world_.token, "g", {mirror_, round}, reclaims_, changes);
    world_.pump();
    return world_.token;
  }
  ErrorCode copy(std::uint64_t round, const std::map<std::int32_t, std::int64_t>& offsets) {
    return world_.code(begin_copy(round, offsets));
  }
  void expire_after(std::int64_t ms) {
    world_.wall_ms += ms;
    world_.pass(2 * Options().expire_interval);
  }

  std::uint64_t mirror_ = 7;
  bool reclaims_ = false;
  MirrorTopics topics_;
  World world_{{.initial_rebalance_delay = 0}, topics_};
};

TEST_F(CopiedGroups, reject_clients_until_the_promotion_and_rounds_after_a_client) {
  ASSERT_EQ(copy(1, {{0, 5}}), ErrorCode::none);
  EXPECT_EQ(world_.code(world_.commit("g", -1, "", {{0, 6}})), ErrorCode::policy_violation);
  EXPECT_EQ(world_.code(world_.join("g")), ErrorCode::policy_violation);
  world_.at_now().remove_group(++world_.token, "g");
  world_.pump();
  EXPECT_EQ(world_.code(world_.token), ErrorCode::policy_violation);
  topics_.follows = false;
  EXPECT_EQ(world_.code(world_.commit("g", -1, "", {{0, 6}})), ErrorCode::none);
  topics_.follows = true;  // the next coordinator has an older catalog
  EXPECT_EQ(copy(2, {{0, 1}}), ErrorCode::duplicate_resource);
  EXPECT_EQ(world_.code(world_.commit("g", -1, "", {{0, 7}})), ErrorCode::none);
}

TEST_F(CopiedGroups, a_reverse_mirror_reclaims_a_group_once) {
  ASSERT_EQ(world_.code(world_.commit("g", -1, "", {{0, 1}})), ErrorCode::none);
  EXPECT_EQ(copy(1, {{0, 5}}), ErrorCode::duplicate_resource);
  reclaims_ = true;
  ASSERT_EQ(copy(1, {{0, 5}}), ErrorCode::none);
  EXPECT_EQ(world_.code(world_.commit("g", -1, "", {{0, 6}})), ErrorCode::policy_violation);
  ++mirror_;
  EXPECT_EQ(copy(1, {{0, 9}}), ErrorCode::duplicate_resource) << "the group follows the first mirror";
  --mirror_;
  topics_.follows = false;
  ASSERT_EQ(world_.code(world_.commit("g", -1, "", {{0, 6}})), ErrorCode::none);
  StateRecords records;
  records.set_budget(kMiB);
  world_.coordinator.begin_saving(records, true);
  ASSERT_TRUE(world_.coordinator.save_some());
  ASSERT_TRUE(world_.coordinator.load(newest_values(records.bytes())).has_value());
  EXPECT_EQ(copy(2, {{0, 5}}), ErrorCode::duplicate_resource) << "a late round after the promotion";
  ++mirror_;
  EXPECT_EQ(copy(1, {{0, 9}}), ErrorCode::none);
  EXPECT_EQ(world_.offset("g", 0), 9);
}

TEST_F(CopiedGroups, a_group_with_a_member_is_not_reclaimed) {
  (void)world_.join("g");
  reclaims_ = true;
  EXPECT_EQ(copy(1, {{0, 5}}), ErrorCode::duplicate_resource);
}

TEST_F(CopiedGroups, a_round_behind_an_uncommitted_change_of_a_client_has_no_effect) {
  world_.held = true;
  (void)world_.commit("g", -1, "", {{0, 6}});
  (void)begin_copy(1, {{0, 1}});
  world_.commit_all();
  EXPECT_EQ(world_.offset("g", 0), 6);
}

TEST_F(CopiedGroups, an_earlier_round_is_rejected_also_after_a_checkpoint) {
  ASSERT_EQ(copy(5, {{0, 5}}), ErrorCode::none);
  StateRecords records;
  records.set_budget(kMiB);
  world_.coordinator.begin_saving(records, true);
  ASSERT_TRUE(world_.coordinator.save_some());
  ASSERT_TRUE(world_.coordinator.load(newest_values(records.bytes())).has_value());
  EXPECT_EQ(copy(4, {{0, 4}}), ErrorCode::fenced_leader_epoch);
  EXPECT_EQ(world_.offset("g", 0), 5);
}

TEST_F(CopiedGroups, many_offsets_take_several_commands_and_the_last_deletion_removes_the_group) {
  std::map<std::int32_t, std::int64_t> offsets;
  for (std::int32_t partition = 0; partition < 20'000; ++partition) offsets[partition] = partition;
  ASSERT_EQ(copy(1, offsets), ErrorCode::none);
  for (const auto& command : world_.log) EXPECT_LE(command.size(), Options().command_bytes_max);
  EXPECT_EQ(world_.offset("g", 19'999), 19'999);
  ASSERT_EQ(copy(2, {{1, -1}, {2, 9}}), ErrorCode::none);
  EXPECT_EQ(world_.offset("g", 1), -1);
  EXPECT_EQ(world_.offset("g", 2), 9);
  world_.at_now().forget_topic("g", "t");
  world_.pump();
  ASSERT_EQ(copy(3, {{2, -1}}), ErrorCode::none);
  EXPECT_EQ(world_.coordinator.state().find("g"), nullptr);
  EXPECT_EQ(world_.coordinator.state().bytes(), 0U);
}

TEST_F(CopiedGroups, the_retention_of_offsets_begins_at_the_promotion) {
  ASSERT_EQ(copy(1, {{0, 5}}), ErrorCode::none);
  ASSERT_EQ(world_.code(world_.commit("other", -1, "", {{0, 1}})), ErrorCode::none);
  expire_after(2 * kRetentionMs);
  EXPECT_EQ(world_.offset("other", 0), -1);
  EXPECT_EQ(world_.offset("g", 0), 5);
  topics_.follows = false;
  expire_after(0);
  expire_after(kRetentionMs - 1);
  EXPECT_EQ(world_.offset("g", 0), 5);
  expire_after(1);
  EXPECT_EQ(world_.offset("g", 0), -1);
}

}  // namespace
}  // namespace esc::coord::test
