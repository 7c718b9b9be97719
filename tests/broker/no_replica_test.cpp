// Requests for a Raft group of which the node has no open replica. The node leads Raft group 0 and lacks Raft
// group 1.
#include "../../src/broker/groups/coordinators.h"
#include "../../src/broker/produce/producer_ids.h"
#include "esc/wire/api/delete_records.h"
#include "esc/wire/api/describe_producers.h"
#include "esc/wire/api/describe_transactions.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/heartbeat.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/offset_for_leader_epoch.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;
using Codes = std::vector<ErrorCode>;

// The parameter is true if the table names a core for the replica, which that core has not opened.
class WithoutReplica : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    ASSERT_TRUE(world.turn_until([&] { return world.groups[0]->leading(); }));
    world.groups[0]->raise_level(kFeatureLevelMax);
    ASSERT_TRUE(world.turn_until([&] { return cluster().level() == kFeatureLevelMax; }));
    ASSERT_EQ(world.create_topic("orders", -1, 2), ErrorCode::none);
    const bool first_is_local = cluster().find("orders")->topic->partitions[0].group == RaftGroupId(0);
    local = first_is_local ? 0 : 1;
    absent = 1 - local;
    if (GetParam()) {
      world.set_cores(2);
      world.group_table().set_core(RaftGroupId(1), CoreId(1));
    }
  }
  const ClusterView& cluster() { return world.broker->context().cluster(); }

  static Codes codes_of(const auto& partitions) {
    Codes codes;
    for (const auto& partition : partitions) codes.push_back(partition.error_code);
    return codes;
  }
  // Returns a name whose coordinator is in Raft group 1.
  static std::string name_without_coordinator() {
    std::string name = "name";
    while (coordinator_group(name, kGroups) != RaftGroupId(1)) name += '+';
    return name;
  }
  wire::FetchResponse fetch(std::int32_t session, std::int32_t epoch) {
    const std::array partitions = {
        wire::FetchRequest::Partition{.partition = absent, .partition_max_bytes = 1000},
        wire::FetchRequest::Partition{.partition = local, .partition_max_bytes = 1000}};
    const std::array topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = partitions}};
    wire::FetchRequest request;
    request.max_wait_ms = 600'000;  // longer than the test waits
    request.min_bytes = epoch > 0 ? 0 : 1;
    request.session_id = session;
    request.session_epoch = epoch;
    request.topics = topics;
    return world.call<wire::FetchResponse>(request, 12);
  }

  const Codes rejects_only_the_first{ErrorCode::not_leader_or_follower, ErrorCode::none};
  World world{1, {}, 8 * kMiB, {}, /*replicas=*/1};
  std::int32_t local = 0;   // the partition in Raft group 0
  std::int32_t absent = 0;  // the partition in Raft group 1
};
INSTANTIATE_TEST_SUITE_P(CoreKnown, WithoutReplica, testing::Bool());

TEST_P(WithoutReplica, produce_fails_only_for_its_partition) {
  std::vector<std::byte> buffer(1024);
  wire::BatchBuilder builder(buffer);
  ASSERT_TRUE(builder.append(1, {}, as_bytes("value")));
  const wire::NullableBytes batch(builder.finish());
  world.ask_produce(*batch, {"orders"}, absent);
  EXPECT_EQ(world.produced().error_code, ErrorCode::not_leader_or_follower);

  const std::array partitions = {wire::ProduceRequest::Partition{.index = absent, .records = batch},
                                 wire::ProduceRequest::Partition{.index = local, .records = batch}};
  const std::array topics = {wire::ProduceRequest::Topic{.name = "orders", .partition_data = partitions}};
  const wire::ProduceRequest request{.acks = -1, .timeout_ms = 1000, .topic_data = topics};
  EXPECT_EQ(codes_of(world.call<wire::ProduceResponse>(request, 9).responses[0].partition_responses),
            rejects_only_the_first);
}

TEST_P(WithoutReplica, fetch_reports_the_error_without_waiting) {
  EXPECT_EQ(codes_of(fetch(0, -1).responses[0].partitions), rejects_only_the_first);
}

TEST_P(WithoutReplica, a_fetch_session_follows_a_replica_that_opens_on_another_core) {
  const wire::FetchResponse first = fetch(0, 0);
  const std::int32_t session = first.session_id;
  ASSERT_NE(session, 0);
  EXPECT_EQ(codes_of(first.responses[0].partitions), rejects_only_the_first);

  world.open_group(RaftGroupId(1), 1);
  world.set_cores(2);
  ASSERT_TRUE(world.turn_until([&] { return world.groups[1]->partitions().size() == 1; }));
  const wire::FetchResponse second = fetch(session, 1);
  ASSERT_EQ(second.responses.size(), 1u);
  EXPECT_EQ(second.responses[0].partitions[0].partition_index, absent);
  EXPECT_EQ(codes_of(second.responses[0].partitions), Codes{ErrorCode::none});
}

TEST_P(WithoutReplica, list_offsets) {
  using Asked = wire::ListOffsetsRequest;
  const std::array partitions = {Asked::Partition{.partition_index = absent, .timestamp = 5},
                                 Asked::Partition{.partition_index = local, .timestamp = 5}};
  const std::array topics = {Asked::Topic{.name = "orders", .partitions = partitions}};
  EXPECT_EQ(codes_of(world.call<wire::ListOffsetsResponse>(Asked{.topics = topics}, 5).topics[0].partitions),
            rejects_only_the_first);
}

TEST_P(WithoutReplica, delete_records) {
  using Asked = wire::DeleteRecordsRequest;
  const std::array partitions = {Asked::Partition{.partition_index = absent},
                                 Asked::Partition{.partition_index = local}};
  const std::array topics = {Asked::Topic{.name = "orders", .partitions = partitions}};
  EXPECT_EQ(
      codes_of(world.call<wire::DeleteRecordsResponse>(Asked{.topics = topics}, 1).topics[0].partitions),
      rejects_only_the_first);
}

TEST_P(WithoutReplica, offset_for_leader_epoch) {
  using Asked = wire::OffsetForLeaderEpochRequest;
  const std::array partitions = {Asked::Partition{.partition = absent}, Asked::Partition{.partition = local}};
  const std::array topics = {Asked::Topic{.topic = "orders", .partitions = partitions}};
  const auto response = world.call<wire::OffsetForLeaderEpochResponse>(Asked{.topics = topics}, 3);
  EXPECT_EQ(codes_of(response.topics[0].partitions), rejects_only_the_first);
}

TEST_P(WithoutReplica, describe_producers) {
  using Asked = wire::DescribeProducersRequest;
  const std::array partitions = {absent, local};
  const std::array topics = {Asked::Topic{.name = "orders", .partition_indexes = partitions}};
  const auto response = world.call<wire::DescribeProducersResponse>(Asked{.topics = topics}, 0);
  EXPECT_EQ(codes_of(response.topics[0].partitions), rejects_only_the_first);
}

TEST_P(WithoutReplica, the_node_is_not_the_coordinator) {
  const std::string name = name_without_coordinator();
  const wire::HeartbeatRequest heartbeat{.group_id = name, .member_id = "member"};
  EXPECT_EQ(world.call<wire::HeartbeatResponse>(heartbeat, 4).error_code, ErrorCode::not_coordinator);
  const wire::InitProducerIdRequest init{.transactional_id = name, .transaction_timeout_ms = 1000};
  EXPECT_EQ(world.call<wire::InitProducerIdResponse>(init, 4).error_code, ErrorCode::not_coordinator);
  const std::array<wire::String, 1> ids = {name};
  const wire::DescribeTransactionsRequest describe{.transactional_ids = ids};
  EXPECT_EQ(codes_of(world.call<wire::DescribeTransactionsResponse>(describe, 0).transaction_states),
            Codes{ErrorCode::not_coordinator});
}

TEST_P(WithoutReplica, a_call_to_its_leader_times_out_without_a_node_link) {
  world.group_table().set_reported(RaftGroupId(1), {.leader = NodeId(2), .term = Term(1)}, 0);
  std::vector<bool> received;
  for (const RaftGroupId group : {RaftGroupId(1), RaftGroupId(0)}) {
    request_producer_id(world.broker->rpc(), group,
                        [&](std::optional<std::int64_t> id) { received.push_back(id.has_value()); });
  }
  ASSERT_TRUE(world.turn_until([&] { return received.size() == 2; }));
  EXPECT_EQ(received, (std::vector{true, false}));
}

TEST(ReplicaLists, omit_the_nodes_without_a_replica) {
  World world(3);
  world.apply_topic("orders", {1});
  world.group_table().set_replicas(RaftGroupId(1), {NodeId(3), NodeId(2)});
  const auto described = [&world] {
    const auto partition =
        world.call<wire::MetadataResponse>(wire::MetadataRequest{}, 12).topics[0].partitions[0];
    const auto copy = [](const auto& ids) { return std::vector(ids.begin(), ids.end()); };
    return std::vector{copy(partition.replica_nodes), copy(partition.isr_nodes),
                       copy(partition.offline_replicas)};
  };
  using Lists = std::vector<std::vector<std::int32_t>>;
  EXPECT_EQ(described(), (Lists{{3, 2}, {2, 3}, {}}));
  world.broker->context().cluster().set_gone({NodeId(1), NodeId(3)});
  EXPECT_EQ(described(), (Lists{{3, 2}, {2}, {3}}));
}

}  // namespace
}  // namespace esc::broker::test
