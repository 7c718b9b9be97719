// Tests preferred leader elections, and the reassignments that set the preferred leader.
#include "esc/wire/api/alter_partition_reassignments.h"
#include "esc/wire/api/elect_leaders.h"
#include "esc/wire/api/list_partition_reassignments.h"
#include "esc/wire/api/metadata.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;
using Elect = wire::ElectLeadersRequest;
using Reassign = wire::AlterPartitionReassignmentsRequest;

// The partition is in group 1, which node 2 shall lead.
struct Leaders : testing::Test {
  Leaders() {
    world.apply_topic("orders", {1});
    world.broker->on_leader_changed(RaftGroupId(0), NodeId(1), Term(1));
    world.broker->on_leader_changed(RaftGroupId(1), NodeId(3), Term(1));
  }
  void ask(std::int8_t type, std::int32_t timeout_ms) {
    const std::array topics = {Elect::Topic{.topic = "orders", .partitions = indexes}};
    Elect request;
    request.election_type = type;
    request.topic_partitions = wire::Array<Elect::Topic>(topics);
    request.timeout_ms = timeout_ms;
    world.ask(request, 2);
  }
  std::vector<ErrorCode> outcomes() {
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    std::vector<ErrorCode> codes;
    const auto answer = world.answer<wire::ElectLeadersResponse>(2);
    EXPECT_EQ(answer.error_code, ErrorCode::none);
    for (const auto& topic : answer.replica_election_results) {
      EXPECT_EQ(topic.topic, "orders");
      for (const auto& partition : topic.partition_result) codes.push_back(partition.error_code);
    }
    return codes;
  }

  World world{3};
  std::vector<std::int32_t> indexes = {0, 7};
};

TEST_F(Leaders, an_election_ends_when_the_preferred_node_leads) {
  ask(0, 5000);
  world.turn_for(100 * kMillisecond);
  EXPECT_FALSE(world.answered());
  world.broker->on_leader_changed(RaftGroupId(1), NodeId(2), Term(2));
  EXPECT_EQ(outcomes(), (std::vector{ErrorCode::none, ErrorCode::unknown_topic_or_partition}));
  ask(0, 5000);
  EXPECT_EQ(outcomes()[0], ErrorCode::election_not_needed);
}

TEST_F(Leaders, an_election_that_comes_to_nothing_says_so_in_time) {
  ask(0, 300);
  const Nanos asked = world.clock.now();
  EXPECT_EQ(outcomes()[0], ErrorCode::preferred_leader_not_available);
  EXPECT_LE(world.clock.now() - asked, 350 * kMillisecond);
}

TEST_F(Leaders, an_unclean_election_is_never_held) {
  ask(1, 300);
  EXPECT_EQ(outcomes()[0], ErrorCode::election_not_needed);
  world.broker->on_leader_changed(RaftGroupId(1), NodeId(0), Term(2));
  ask(1, 300);
  EXPECT_EQ(outcomes()[0], ErrorCode::eligible_leaders_not_available);
}

TEST_F(Leaders, of_all_partitions_only_those_in_need_are_named) {
  Elect request;
  request.timeout_ms = 5000;
  world.ask(request, 2);
  world.turn_for(50 * kMillisecond);
  world.broker->on_leader_changed(RaftGroupId(1), NodeId(2), Term(2));
  EXPECT_EQ(outcomes(), (std::vector{ErrorCode::none}));
  world.ask(request, 2);
  EXPECT_EQ(outcomes(), std::vector<ErrorCode>{});
}

struct Outcome {
  ErrorCode code;
  std::string message;
};

Outcome reassign(World& world, std::string_view topic, std::int32_t index,
                 std::optional<std::vector<std::int32_t>> nodes) {
  Reassign::Partition partition{.partition_index = index, .replicas = {}};
  if (nodes) partition.replicas = *nodes;
  const std::array topics = {Reassign::Topic{.name = topic, .partitions = {&partition, 1}}};
  Reassign request;
  request.topics = topics;
  const auto answer = world.call<wire::AlterPartitionReassignmentsResponse>(request, 1);
  const auto& told = answer.responses[0].partitions[0];
  return {told.error_code, std::string(told.error_message.value_or(""))};
}

std::vector<std::int32_t> replicas_of(World& world, std::size_t partition) {
  const auto answer = world.call<wire::MetadataResponse>(wire::MetadataRequest{}, 13);
  const auto& nodes = answer.topics[0].partitions[partition].replica_nodes;
  return {nodes.begin(), nodes.end()};
}

TEST(Reassignments, choose_who_leads) {
  using Nodes = std::vector<std::int32_t>;
  World world(1);
  world.lead_with_topic("orders", 2);
  const auto group_of = [&](std::size_t index) {
    return world.broker->context().cluster().find("orders")->topic->partitions[index].group;
  };
  const std::size_t first = group_of(0) == RaftGroupId(0) ? 0 : 1;  // in group 0
  EXPECT_EQ(replicas_of(world, first), (Nodes{1, 2, 3})) << "groups take turns";
  EXPECT_EQ(replicas_of(world, 1 - first), (Nodes{2, 3, 1}));
  const auto index = static_cast<std::int32_t>(first);
  EXPECT_EQ(reassign(world, "orders", index, Nodes{1, 2, 3}).code, ErrorCode::none) << "it is so";
  EXPECT_EQ(reassign(world, "orders", index, Nodes{3, 1, 2}).code, ErrorCode::none);
  EXPECT_EQ(replicas_of(world, first), (Nodes{3, 1, 2}));
  EXPECT_EQ(replicas_of(world, 1 - first), (Nodes{2, 3, 1})) << "another group";
  EXPECT_EQ(world.broker->context().cluster().chosen_leader(RaftGroupId(0)), NodeId(3));
}

TEST(Reassignments, that_cannot_be_are_refused) {
  using Nodes = std::vector<std::int32_t>;
  World world(1);
  world.lead_with_topic("orders", 1);
  for (const Nodes& nodes :
       {Nodes{1}, Nodes{1, 2}, Nodes{1, 2, 2}, Nodes{1, 2, 4}, Nodes{1, 2, 3, 3}, Nodes{}}) {
    const Outcome rejected = reassign(world, "orders", 0, nodes);
    EXPECT_EQ(rejected.code, ErrorCode::invalid_replica_assignment);
    EXPECT_NE(rejected.message.find("can only reorder the current replicas"), std::string::npos);
  }
  EXPECT_EQ(reassign(world, "orders", 9, Nodes{1, 2, 3}).code, ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(reassign(world, "orders", 0, std::nullopt).code, ErrorCode::no_reassignment_in_progress);
  const auto listed =
      world.call<wire::ListPartitionReassignmentsResponse>(wire::ListPartitionReassignmentsRequest{}, 0);
  EXPECT_EQ(listed.error_code, ErrorCode::none);
  EXPECT_TRUE(listed.topics.empty());
}

TEST(Reassignments, of_partitions_with_one_leader_agree) {
  World world(1);
  world.lead_with_topic("orders", 3);  // the first and the third are in one group
  const std::array<std::int32_t, 3> one = {1, 2, 3};
  const std::array<std::int32_t, 3> other = {2, 1, 3};
  const std::array partitions = {
      Reassign::Partition{.partition_index = 0, .replicas = wire::Array<std::int32_t>(one)},
      Reassign::Partition{.partition_index = 2, .replicas = wire::Array<std::int32_t>(other)}};
  const std::array topics = {Reassign::Topic{.name = "orders", .partitions = partitions}};
  Reassign request;
  request.topics = topics;
  const auto answer = world.call<wire::AlterPartitionReassignmentsResponse>(request, 1);
  EXPECT_EQ(answer.responses[0].partitions[1].error_code, ErrorCode::invalid_replica_assignment);
}

}  // namespace
}  // namespace esc::broker::test
