// Tests the leader hints that a client receives from a node that is not the leader.
#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kProduceVersion = 13;
constexpr std::int16_t kFetchVersion = 18;
constexpr RaftGroupId kRaftGroup{1};

struct LeaderHints : testing::Test {
  LeaderHints() {
    world.apply_topic("orders", {1});
    world.broker->on_leader_changed(kRaftGroup, NodeId(2), Term(9));
  }

  [[nodiscard]] wire::Uuid topic_id() const {
    wire::Uuid id;
    id.bytes = world.broker->context().cluster().find("orders")->topic->id;
    return id;
  }
  void ask_produce(wire::Uuid topic, std::int16_t version = kProduceVersion) {
    buffer.resize(1024);
    wire::BatchBuilder builder(buffer);
    ASSERT_TRUE(builder.append(world.clock.wall_ms(), {}, wire::NullableBytes(as_bytes("value"))));
    const std::array partitions = {
        wire::ProduceRequest::Partition{.index = 0, .records = wire::NullableBytes(builder.finish())}};
    const std::array topics = {
        wire::ProduceRequest::Topic{.name = "orders", .topic_id = topic, .partition_data = partitions}};
    wire::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 1000;
    request.topic_data = topics;
    world.ask(request, version);
  }
  void ask_fetch(std::int32_t epoch = -1) {
    const std::array partitions = {
        wire::FetchRequest::Partition{.current_leader_epoch = epoch, .partition_max_bytes = 1000}};
    const std::array topics = {wire::FetchRequest::Topic{.topic_id = topic_id(), .partitions = partitions}};
    wire::FetchRequest request;
    request.topics = topics;
    world.ask(request, kFetchVersion);
  }
  template <class Response>
  Response answer(std::int16_t version) {
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    return world.answer<Response>(version);
  }

  World world{3};
  std::vector<std::byte> buffer;
};

void expect_node(std::span<const wire::NodeEndpoint> endpoints, std::int32_t node) {
  ASSERT_EQ(endpoints.size(), 1u);
  EXPECT_EQ(endpoints[0].node_id, node);
  EXPECT_EQ(endpoints[0].host, "host" + std::to_string(node));
  EXPECT_EQ(endpoints[0].port, 9092);
}

TEST_F(LeaderHints, a_producer_is_told_who_leads_and_where) {
  ask_produce(topic_id());
  const auto response = answer<wire::ProduceResponse>(kProduceVersion);
  EXPECT_EQ(response.responses[0].topic_id, topic_id());
  const auto& partition = response.responses[0].partition_responses[0];
  EXPECT_EQ(partition.error_code, ErrorCode::not_leader_or_follower);
  EXPECT_EQ(partition.current_leader, (wire::LeaderIdAndEpoch{2, 9}));
  expect_node(response.node_endpoints, 2);
}

TEST_F(LeaderHints, a_consumer_is_told_who_leads_and_where) {
  ask_fetch();
  const auto response = answer<wire::FetchResponse>(kFetchVersion);
  const auto& partition = response.responses[0].partitions[0];
  EXPECT_EQ(partition.error_code, ErrorCode::not_leader_or_follower);
  EXPECT_EQ(partition.current_leader, (wire::LeaderIdAndEpoch{2, 9}));
  expect_node(response.node_endpoints, 2);
}

TEST_F(LeaderHints, an_error_names_a_new_leader_that_still_counts_as_gone) {
  world.broker->context().cluster().set_gone({NodeId(3)});
  world.broker->on_leader_changed(kRaftGroup, NodeId(3), Term(10));
  ask_produce(topic_id());
  const auto response = answer<wire::ProduceResponse>(kProduceVersion);
  EXPECT_EQ(response.responses[0].partition_responses[0].current_leader, (wire::LeaderIdAndEpoch{3, 10}));
  expect_node(response.node_endpoints, 3);
}

TEST_F(LeaderHints, an_answer_waits_for_the_next_leader) {
  world.broker->on_leader_changed(kRaftGroup, NodeId(0), Term(9));
  ask_produce(topic_id());
  world.turn_for(100 * kMillisecond);
  EXPECT_FALSE(world.answered());
  world.broker->on_leader_changed(kRaftGroup, NodeId(3), Term(10));
  const auto response = answer<wire::ProduceResponse>(kProduceVersion);
  EXPECT_EQ(response.responses[0].partition_responses[0].current_leader, (wire::LeaderIdAndEpoch{3, 10}));
  expect_node(response.node_endpoints, 3);
}

TEST_F(LeaderHints, an_answer_waits_at_a_node_that_is_being_stopped_too) {
  world.broker->on_leader_changed(kRaftGroup, NodeId(0), Term(9));
  ask_fetch();
  world.broker->begin_shutdown();
  world.turn_for(50 * kMillisecond);
  EXPECT_FALSE(world.answered());
  EXPECT_FALSE(world.broker->request_manager().quiet()) << "the node waits for it before it ends connections";
  world.broker->on_leader_changed(kRaftGroup, NodeId(3), Term(10));
  expect_node(answer<wire::FetchResponse>(kFetchVersion).node_endpoints, 3);
  world.turn();
  EXPECT_TRUE(world.broker->request_manager().quiet());
}

TEST_F(LeaderHints, a_node_that_is_being_stopped_stays_for_the_next_question_of_who_was_just_served) {
  world.broker->begin_shutdown();
  EXPECT_TRUE(world.broker->request_manager().quiet());
  EXPECT_FALSE(drained(*world.broker, world.clock.now()));
  world.turn_for(100 * kMillisecond);
  ask_produce(topic_id());
  expect_node(answer<wire::ProduceResponse>(kProduceVersion).node_endpoints, 2);
  world.turn_for(150 * kMillisecond);
  EXPECT_TRUE(drained(*world.broker, world.clock.now()));
}

TEST_F(LeaderHints, a_group_without_a_leader_is_not_waited_for_forever) {
  world.broker->on_leader_changed(kRaftGroup, NodeId(0), Term(9));
  const Nanos lost = world.clock.now();
  for (const Nanos time_limit : {550 * kMillisecond, 20 * kMillisecond}) {
    const Nanos asked = world.clock.now();
    ask_produce({}, 9);
    const auto response = answer<wire::ProduceResponse>(9);
    EXPECT_EQ(response.responses[0].partition_responses[0].error_code, ErrorCode::not_leader_or_follower);
    EXPECT_GE(world.clock.now() - lost, 500 * kMillisecond);
    EXPECT_LE(world.clock.now() - asked, time_limit) << "since the leader was lost, not since each request";
  }
}

TEST_F(LeaderHints, a_client_that_goes_meanwhile_leaves_nothing_behind) {
  world.broker->on_leader_changed(kRaftGroup, NodeId(0), Term(9));
  ask_produce(topic_id());
  world.turn_for(10 * kMillisecond);
  world.net.close({0, 1});
  world.turn_for(10 * kMillisecond);
  EXPECT_TRUE(world.broker->request_manager().quiet());
  EXPECT_EQ(world.broker->request_manager().request_pool().used(), 0u);
}

TEST_F(LeaderHints, an_unknown_topic_id_has_a_code_of_its_own) {
  wire::Uuid other = topic_id();
  other.bytes[15] = std::byte{1};
  ask_produce(other);
  const auto response = answer<wire::ProduceResponse>(kProduceVersion);
  EXPECT_EQ(response.responses[0].topic_id, other);
  EXPECT_EQ(response.responses[0].partition_responses[0].error_code, ErrorCode::unknown_topic_id);
}

TEST(LeaderEpoch, a_reader_with_an_old_epoch_is_told_the_new_one) {
  World world(1);
  world.lead_with_topic("orders", 1);
  wire::FetchRequest request;
  const std::array partitions = {
      wire::FetchRequest::Partition{.current_leader_epoch = 0, .partition_max_bytes = 1000}};
  const std::array topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = partitions}};
  request.topics = topics;
  const auto response = world.call<wire::FetchResponse>(request, 12);
  const auto& partition = response.responses[0].partitions[0];
  EXPECT_EQ(partition.error_code, ErrorCode::fenced_leader_epoch);
  EXPECT_EQ(partition.current_leader.leader_id, 1);
  EXPECT_GT(partition.current_leader.leader_epoch, 0);
}

TEST(ApiVersions, a_client_that_means_another_node_or_cluster_is_told_to_begin_anew) {
  World world(1);
  const auto ask = [&](wire::NullableString cluster, std::int32_t node) {
    wire::ApiVersionsRequest request;
    request.client_software_name = request.client_software_version = "test";
    request.cluster_id = cluster;
    request.node_id = node;
    return world.call<wire::ApiVersionsResponse>(request, 5).error_code;
  };
  EXPECT_EQ(ask("test", 1), ErrorCode::none);
  EXPECT_EQ(ask(std::nullopt, -1), ErrorCode::none);
  EXPECT_EQ(ask("test", 2), ErrorCode::rebootstrap_required);
  EXPECT_EQ(ask("another", 1), ErrorCode::rebootstrap_required);
}

}  // namespace
}  // namespace esc::broker::test
