// The cluster gets more groups, and where partitions and consumer groups go then. This node has opened two.
#include "esc/wire/api/raise_groups.h"
#include "../../src/broker/groups/coordinators.h"

#include "esc/wire/api/create_partitions.h"
#include "esc/wire/api/list_groups.h"
#include "esc/wire/api/node_status.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;

struct RaiseGroups : testing::Test {
  RaiseGroups() : world(1) { world.lead(); }
  ErrorCode raise(std::int32_t groups) {
    const auto answer = world.call<wire::RaiseGroupsResponse>(wire::RaiseGroupsRequest{.groups = groups}, 0);
    said = answer.error_message;
    return answer.error_code;
  }
  World world;
  std::string said;
};

TEST_F(RaiseGroups, accepts_the_same_or_a_higher_count) {
  EXPECT_EQ(raise(2), ErrorCode::none) << "as it is";
  EXPECT_EQ(raise(4), ErrorCode::none) << said;
}

TEST_F(RaiseGroups, never_lowers_the_number_nor_takes_an_absurd_one) {
  world.finalize();
  ASSERT_EQ(raise(4), ErrorCode::none) << said;
  for (const std::int32_t lower : {3, 2, 0, -1}) {
    EXPECT_EQ(raise(lower), ErrorCode::invalid_request);
    EXPECT_NE(said.find("cannot be reduced (now 4)"), std::string::npos) << said;
  }
  EXPECT_EQ(raise(65), ErrorCode::invalid_request);
  EXPECT_NE(said.find("64 Raft groups at most"), std::string::npos) << said;
  EXPECT_EQ(world.broker->context().cluster().catalog().groups(),
            (catalog::RaftGroupCount{.groups = 4, .later = 2}));
  ASSERT_EQ(raise(7), ErrorCode::none) << said;
  EXPECT_EQ(world.broker->context().cluster().catalog().groups(),
            (catalog::RaftGroupCount{.groups = 7, .later = 5}));
}

TEST_F(RaiseGroups, the_status_shows_raft_groups_that_are_not_open_yet) {
  world.finalize();
  ASSERT_EQ(raise(4), ErrorCode::none) << said;
  const auto status = world.call<wire::NodeStatusResponse>(wire::NodeStatusRequest{}, 0);
  EXPECT_EQ(status.cluster_groups, 4);
  EXPECT_EQ(status.groups.size(), 2u);
  world.broker->context().raise_group_count({.groups = 4, .later = 2});
  const auto announced = world.call<wire::NodeStatusResponse>(wire::NodeStatusRequest{}, 0);
  ASSERT_EQ(announced.groups.size(), 4u);
  EXPECT_EQ(announced.groups[3].group_id, 3);
  EXPECT_EQ(announced.groups[3].leader_id, -1);
}

struct LaterGroup : testing::Test {
  LaterGroup() : world(1, options()) { world.lead(); }
  static BrokerOptions options() {
    BrokerOptions options;
    options.later_groups = 1;
    return options;
  }
  std::vector<std::uint32_t> groups_of(std::string_view topic) {
    std::vector<std::uint32_t> groups;
    for (const auto& partition : world.broker->context().cluster().find(topic)->topic->partitions)
      groups.push_back(partition.group.value());
    std::ranges::sort(groups);
    return groups;
  }
  void add_partitions(std::string_view topic, std::int32_t total) {
    const std::array topics = {
        wire::CreatePartitionsRequest::Topic{.name = topic, .count = total, .assignments = std::nullopt}};
    const auto answer = world.call<wire::CreatePartitionsResponse>(
        wire::CreatePartitionsRequest{.topics = topics, .timeout_ms = 1000}, 2);
    ASSERT_EQ(answer.results[0].error_code, ErrorCode::none);
  }
  World world;
};

TEST_F(LaterGroup, gets_partitions_once_somebody_leads_it) {
  const RaftGroupView led = world.broker->context().cluster().group(RaftGroupId(1));
  world.group_table().resize(1);  // forgets the leader
  world.broker->context().cluster().raise_group_count(2);
  world.set_cores(1);
  ASSERT_EQ(world.create_topic("before", -1, 4), ErrorCode::none);
  EXPECT_EQ(groups_of("before"), (std::vector<std::uint32_t>{0, 0, 0, 0}));
  world.group_table().set_leader(RaftGroupId(1), led.leader, led.term, 0);
  ASSERT_EQ(world.create_topic("after", -1, 4), ErrorCode::none);
  EXPECT_EQ(groups_of("after"), (std::vector<std::uint32_t>{0, 0, 1, 1}));
  add_partitions("before", 7);
  EXPECT_EQ(groups_of("before"), (std::vector<std::uint32_t>{0, 0, 0, 0, 1, 1, 1}))
      << "what has fewest first";
}

TEST_F(LaterGroup, has_no_consumer_groups) {
  for (const std::string_view name : {"a", "b", "c", "billing"})
    EXPECT_EQ(coordinator_group(name, world.broker->context().options().first_groups()), RaftGroupId(0));
  const auto listed = world.call<wire::ListGroupsResponse>(wire::ListGroupsRequest{}, 4);
  EXPECT_EQ(listed.error_code, ErrorCode::none);
}

}  // namespace
}  // namespace esc::broker::test
