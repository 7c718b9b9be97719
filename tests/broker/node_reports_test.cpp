// Tests which leader a node advertises, given the reports of other nodes and its own replica.
#include "../../src/broker/cluster/node_reports.h"

#include "esc/wire/api/metadata.h"
#include "world.h"

namespace esc::broker::test {
namespace {

constexpr RaftGroupId kReported{1};

catalog::NodeReport leads_in(std::uint64_t term, std::vector<NodeId> in_sync = {}) {
  return {.led = {{.group = kReported,
                   .term = Term(term),
                   .members = {{.node = NodeId(1)}},
                   .in_sync = std::move(in_sync)}}};
}

KnownLeader known_leader(std::uint32_t node, std::uint64_t term) {
  return {.leader = NodeId(node), .term = Term(term)};
}

TEST(NodeReports, the_highest_term_wins_in_any_order) {
  for (const std::uint32_t newest : {2U, 3U}) {
    NodeReports reports;
    reports.take(NodeId(newest), leads_in(8), 0);
    reports.take(NodeId(5 - newest), leads_in(7), 0);
    EXPECT_EQ(reports.leaders(2, NodeId(1)), (std::vector{KnownLeader{}, known_leader(newest, 8)}));
  }
}

TEST(NodeReports, a_new_report_replaces_the_previous_one) {
  NodeReports reports;
  reports.take(NodeId(2), leads_in(8), 0);
  reports.take(NodeId(2), {}, 0);
  EXPECT_EQ(reports.leaders(2, NodeId(1))[1], KnownLeader{});
}

TEST(NodeReports, new_measurements_do_not_change_the_leaders) {
  NodeReports reports;
  catalog::NodeReport report = leads_in(8);
  EXPECT_TRUE(reports.take(NodeId(2), report, 0));
  report.wall_ms = 1000;
  EXPECT_FALSE(reports.take(NodeId(2), report, kSecond));
  EXPECT_EQ(reports.of(NodeId(2))->wall_ms, 1000);
  EXPECT_TRUE(reports.take(NodeId(2), leads_in(8, {NodeId(2)}), kSecond));
  EXPECT_TRUE(reports.take(NodeId(3), {}, kSecond)) << "the number of reports has changed";
}

TEST(NodeReports, an_unknown_raft_group_is_ignored) {
  NodeReports reports;
  reports.take(NodeId(2), leads_in(8), 0);
  EXPECT_EQ(reports.leaders(1, NodeId(1)), std::vector<KnownLeader>(1));
}

TEST(NodeReports, a_report_expires_after_three_seconds_or_with_the_links) {
  NodeReports reports;
  reports.take(NodeId(2), leads_in(8), 0);
  reports.take(NodeId(3), {}, 0);
  const auto only_node_2 = [](NodeId node) { return node == NodeId(2); };
  EXPECT_TRUE(reports.expire(0, only_node_2));
  EXPECT_EQ(reports.of(NodeId(3)), nullptr);
  EXPECT_FALSE(reports.expire(3 * kSecond - 1, only_node_2));
  EXPECT_TRUE(reports.expire(3 * kSecond, only_node_2));
  EXPECT_EQ(reports.size(), 0U);
}

TEST(RaftGroupTable, a_report_counts_only_if_the_replica_knows_no_leader_and_has_a_lower_term) {
  struct Case {
    KnownLeader local, reported, expected;
  };
  for (const auto& [local, reported, expected] :
       {Case{{}, known_leader(2, 5), known_leader(2, 5)},
        Case{known_leader(0, 4), known_leader(2, 5), known_leader(2, 5)},
        Case{known_leader(0, 4), known_leader(0, 5), known_leader(0, 5)},
        Case{known_leader(0, 5), known_leader(2, 5), known_leader(0, 5)},
        Case{known_leader(0, 6), known_leader(2, 5), known_leader(0, 6)},
        Case{known_leader(3, 4), known_leader(2, 5), known_leader(3, 4)}}) {
    for (const bool report_first : {false, true}) {
      RaftGroupTable table;
      table.resize(2);
      if (report_first) table.set_reported(kReported, reported, 1);
      table.set_leader(kReported, local.leader, local.term, 1);
      if (!report_first) table.set_reported(kReported, reported, 1);
      EXPECT_EQ((KnownLeader{table[kReported].leader, table[kReported].term}), expected);
    }
  }
}

TEST(RaftGroupTable, the_term_of_a_closed_replica_does_not_hide_the_reported_leader) {
  RaftGroupTable table;
  table.resize(2);
  table.set_reported(kReported, known_leader(2, 5), 1);
  table.set_leader(kReported, NodeId(0), Term(6), 1);
  table.close_replica(kReported, 2);
  EXPECT_EQ(table[kReported].leader, NodeId(2));
  table.set_leader(kReported, NodeId(0), Term(6), 3);
  EXPECT_EQ(table[kReported].leader, NodeId(0)) << "a new replica is in an election";
}

TEST(RaftGroupTable, only_the_current_leader_defines_the_in_sync_replicas) {
  RaftGroupTable table;
  table.resize(2);
  const std::vector nodes = {NodeId(1), NodeId(2)};
  table.set_reported(kReported, {NodeId(2), Term(5), nodes}, 1);
  table.set_leader(kReported, NodeId(2), Term(5), 2);
  EXPECT_EQ(table[kReported].in_sync, nodes);
  EXPECT_EQ(table[kReported].elected_at, 1) << "the second source is no new election";
  table.set_leader(kReported, NodeId(2), Term(6), 3);
  EXPECT_TRUE(table[kReported].in_sync.empty());
}

TEST(NodeReports, the_median_clock_needs_a_majority_and_prefers_the_own_clock) {
  constexpr WallMs kHour = 3'600'000;
  NodeReports reports;
  reports.take(NodeId(2), {.wall_ms = kHour + 1000}, kSecond);
  EXPECT_EQ(reports.median_clock(0, 5), std::nullopt);
  reports.take(NodeId(3), {.wall_ms = kHour + 2000}, 2 * kSecond);
  EXPECT_EQ(reports.median_clock(0, 5), kHour);
  EXPECT_EQ(reports.median_clock(kHour + 500, 5), kHour + 500);
}

TEST(ReportExchange, metadata_names_the_reported_leader_of_a_raft_group_without_a_replica) {
  World world(1, {}, 8 * kMiB, {}, 1);
  world.apply_topic("orders", {kReported.value()});
  const auto described = [&world] {
    const auto partition =
        world.call<wire::MetadataResponse>(wire::MetadataRequest{}, 12).topics[0].partitions[0];
    return std::tuple(partition.leader_id, partition.leader_epoch, partition.isr_nodes.size());
  };
  const auto receive = [&world](std::uint32_t from, ByteView report) {
    world.broker->on_service(RaftGroupId(0), NodeId(from), {.kind = peer::kServiceNodeReport}, report);
  };
  world.turn();  // the next search for expired reports is 10 ms later
  receive(2, catalog::encode_node_report(leads_in(7, {NodeId(2), NodeId(3)})));
  receive(3, as_bytes("malformed"));
  EXPECT_EQ(described(), std::tuple(2, 7, 2U));
  // This node has no links, so the report expires.
  ASSERT_TRUE(world.turn_until([&] { return world.broker->report_of(NodeId(2)) == nullptr; }));
  EXPECT_EQ(described(), std::tuple(-1, 7, 3U));
}

}  // namespace
}  // namespace esc::broker::test
