#include "esc/monitor/cluster_summary.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace esc::monitor {
namespace {

std::vector<NodeStatus> nodes(std::vector<std::int32_t> all, const std::vector<std::int32_t>& silent = {}) {
  std::vector<NodeStatus> views;
  for (const std::int32_t id : all) views.push_back({id, std::ranges::find(silent, id) == silent.end()});
  return views;
}

TEST(ClusterSummary, all_is_well_and_says_what_may_fail) {
  const ClusterSummary three = summarize_cluster(nodes({1, 2, 3}), {{1, {1, 2, 3}}, {2, {1, 2, 3}}});
  EXPECT_EQ(three.level, Severity::ok);
  EXPECT_EQ(three.sentence, "Healthy. 3 of 3 nodes are up; the cluster tolerates one failure.");
  EXPECT_EQ(summarize_cluster(nodes({1, 2, 3, 4, 5}), {{1, {1, 2, 3, 4, 5}}}).sentence,
            "Healthy. 5 of 5 nodes are up; the cluster tolerates 2 failures.");
  EXPECT_EQ(summarize_cluster(nodes({1}), {{1, {1}}}).sentence,
            "Healthy. The cluster has a single node and tolerates no failure.");
}

TEST(ClusterSummary, a_lost_node_is_named_with_what_the_next_loss_does) {
  const ClusterSummary one = summarize_cluster(nodes({1, 2, 3}, {3}), {{1, {1, 2, 3}}});
  EXPECT_EQ(one.level, Severity::warn);
  EXPECT_EQ(one.sentence, "Node 3 is unreachable. Writes continue; one more node failure would stop them.");
  EXPECT_EQ(summarize_cluster(nodes({1, 2, 3, 4, 5}, {4}), {{1, {1, 2, 3, 4, 5}}}).sentence,
            "Node 4 is unreachable. Writes continue; the cluster tolerates one more failure.");
}

TEST(ClusterSummary, says_when_writes_have_stopped) {
  const ClusterSummary two = summarize_cluster(nodes({1, 2, 3}, {1, 3}), {{-1, {1, 2, 3}}});
  EXPECT_EQ(two.level, Severity::bad);
  EXPECT_EQ(two.sentence,
            "Nodes 1 and 3 are unreachable. Writes have stopped until a majority of the nodes is up.");
  EXPECT_EQ(summarize_cluster(nodes({1, 2, 3}, {1, 2, 3}), {}).level, Severity::bad);
  EXPECT_EQ(summarize_cluster({}, {}).level, Severity::bad);
}

TEST(ClusterSummary, an_election_is_no_loss) {
  const ClusterSummary electing = summarize_cluster(nodes({1, 2, 3}, {2}), {{1, {1, 2, 3}}, {-1, {1, 2, 3}}});
  EXPECT_EQ(electing.level, Severity::bad);
  EXPECT_EQ(electing.sentence,
            "Node 2 is unreachable. A leader election is in progress; some writes are delayed.");
}

TEST(ClusterSummary, what_is_wrong_with_nodes_that_answer_is_told_too) {
  const client::Health full{.degraded = {"node 3: its disk is full"}, .may_stop = {3}};
  const ClusterSummary cluster_summary = summarize_cluster(nodes({1, 2, 3}), {{1, {1, 2, 3}}}, full);
  EXPECT_EQ(cluster_summary.level, Severity::warn);
  EXPECT_EQ(cluster_summary.sentence,
            "Node 3: its disk is full. Writes continue; only node 3 may be stopped now.");
  const client::Health lost{.unhealthy = {"Raft group 0 has no leader: nodes 1 and 2 have no replica data"}};
  EXPECT_EQ(summarize_cluster(nodes({1, 2, 3}), {{-1, {1, 2, 3}}}, lost).sentence,
            "Raft group 0 has no leader: nodes 1 and 2 have no replica data. Some writes have stopped.");
}

TEST(ClusterSummary, the_group_with_the_fewest_voters_left_counts) {
  // Node 4 has joined, and votes in one group only.
  EXPECT_EQ(summarize_cluster(nodes({1, 2, 3, 4}, {3}), {{1, {1, 2, 3}}, {1, {1, 2, 3, 4}}}).sentence,
            "Node 3 is unreachable. Writes continue; one more node failure would stop them.");
}

}  // namespace
}  // namespace esc::monitor
