#include "esc/client/health.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

namespace esc::client {
namespace {

using StatusResponse = wire::NodeStatusResponse;
using Numbers = std::vector<std::int32_t>;

// Nodes 1 to n, each a voter of as many groups, of which node 1 leads the first and so on. All is well.
class Cluster {
 public:
  explicit Cluster(std::int32_t nodes = 3, std::int32_t groups = 3) {
    for (std::int32_t id = 1; id <= nodes; ++id) all_.push_back(id);
    for (const std::int32_t id : all_) {
      Node& node = nodes_.emplace_back();
      node.groups.resize(static_cast<std::size_t>(groups));
      node.peers.resize(node.groups.size());
      node.linked.resize(node.groups.size());
      for (std::size_t g = 0; g < node.groups.size(); ++g) {
        std::ranges::copy_if(all_, std::back_inserter(node.linked[g]),
                             [id](std::int32_t other) { return other != id; });
        node.groups[g] = {.group_id = static_cast<std::int32_t>(g),
                          .term = 7,
                          .leader_id = static_cast<std::int32_t>(g) % nodes + 1,
                          .commit_index = 1000,
                          .last_index = 1000,
                          .disk = StatusResponse::kDiskFine};
        if (node.groups[g].leader_id != id) continue;
        for (const std::int32_t other : node.linked[g])
          node.peers[g].push_back(
              {.node_id = other, .state = 1, .match_index = 1000, .last_contact_ms = 5, .behind_ms = 40});
      }
      node.status.wall_ms = 1'000'000;
    }
  }

  StatusResponse::Group& group(std::int32_t node, std::size_t g) { return at(node).groups[g]; }
  StatusResponse& status(std::int32_t node) { return at(node).status; }
  StatusResponse::Peer& peer(std::int32_t leader, std::size_t g, std::int32_t node) {
    return *std::ranges::find(at(leader).peers[g], node, &StatusResponse::Peer::node_id);
  }
  void silence(std::int32_t node) { at(node).answers = false; }
  void cut(std::int32_t a, std::int32_t b) {
    for (auto& linked : at(a).linked) std::erase(linked, b);
    for (auto& linked : at(b).linked) std::erase(linked, a);
  }
  // The node says of nobody that there is a link.
  void unlink(std::int32_t node) {
    for (auto& linked : at(node).linked) linked.clear();
  }
  void lose_leaders() {
    for (Node& node : nodes_) {
      for (StatusResponse::Group& group : node.groups) group.leader_id = -1;
    }
  }
  void wipe(std::int32_t node) {
    for (StatusResponse::Group& group : at(node).groups)
      group = {.group_id = group.group_id, .disk = StatusResponse::kDiskFine};
    at(node).blank = true;
  }
  void set_voters(Numbers voters) { voters_ = std::move(voters); }

  Health evaluate() {
    std::vector<NodeReport> words;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      Node& node = nodes_[i];
      for (std::size_t g = 0; g < node.groups.size(); ++g) {
        node.groups[g].peers = node.peers[g];
        node.groups[g].linked = node.linked[g];
        if (!node.blank && node.groups[g].split_from < 0)
          node.groups[g].voters = voters_.empty() ? all_ : voters_;
      }
      node.status.groups = node.groups;
      words.push_back(
          {.id = all_[i], .status = node.answers ? &node.status : nullptr, .heard_ms = 1'000'000});
    }
    return evaluate_health(words);
  }

 private:
  struct Node {
    StatusResponse status;
    std::vector<StatusResponse::Group> groups;
    std::vector<std::vector<StatusResponse::Peer>> peers;
    std::vector<Numbers> linked;
    bool answers = true;
    bool blank = false;
  };
  Node& at(std::int32_t node) { return nodes_[static_cast<std::size_t>(node) - 1]; }

  Numbers all_;
  Numbers voters_;
  std::deque<Node> nodes_;
};

std::string text_of(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  return text;
}

TEST(Health, of_three_nodes_that_are_well_any_one_may_be_stopped) {
  const Health health = Cluster().evaluate();
  EXPECT_EQ(text_of(health.unhealthy) + text_of(health.degraded) + text_of(health.notes), "");
  EXPECT_EQ(health.may_stop, (Numbers{1, 2, 3}));
}

TEST(Health, a_child_that_is_not_created_yet_is_only_a_note) {
  Cluster cluster;
  for (const std::int32_t node : {1, 2, 3}) {
    cluster.group(node, 2) = {.group_id = 2, .absent = true, .split_from = 1};
    cluster.status(node).topics = 0;
  }
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.unhealthy) + text_of(health.degraded), "");
  EXPECT_EQ(text_of(health.notes), "Raft group 1 is being split: see esctl cluster placement\n");
}

TEST(Health, one_node_alone_and_two_are_well_and_none_may_be_stopped) {
  for (const std::int32_t nodes : {1, 2}) {
    const Health health = Cluster(nodes).evaluate();
    EXPECT_EQ(text_of(health.degraded), "");
    EXPECT_EQ(health.may_stop, Numbers());
  }
}

TEST(Health, a_silent_node_is_the_only_one_that_three_can_spare) {
  Cluster cluster;
  cluster.silence(3);
  // It led group 2, where another one leads now.
  cluster.group(1, 2).leader_id = 1;
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.unhealthy), "");
  EXPECT_EQ(text_of(health.degraded), "node 3 is unreachable\n");
  EXPECT_EQ(health.may_stop, Numbers());
  Cluster five(5);
  five.silence(5);
  EXPECT_EQ(five.evaluate().may_stop, (Numbers{1, 2, 3, 4}));
}

TEST(Health, a_follower_with_a_full_disk_is_no_follower_to_rely_on) {
  Cluster cluster;
  cluster.group(3, 0).disk = StatusResponse::kDiskFull;
  const StatusResponse::Disk disk{.directory = "/data", .total_bytes = 1000, .free_bytes = 3};
  cluster.status(3).disks = {&disk, 1};
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.degraded),
            "node 3: its disk is full and cannot store more records (/data has 0 % free)\n");
  EXPECT_EQ(health.may_stop, (Numbers{3}));
}

TEST(Health, a_disk_that_hangs_is_named) {
  Cluster cluster;
  cluster.group(1, 2).disk = StatusResponse::kDiskHangs;
  EXPECT_EQ(text_of(cluster.evaluate().degraded),
            "node 1: its disk is stalled and does not complete writes\n");
}

TEST(Health, a_nearly_full_disk_is_worth_a_note_and_nothing_more) {
  Cluster cluster;
  const StatusResponse::Disk disk{.directory = "/logs", .total_bytes = 1000, .free_bytes = 40};
  cluster.status(2).disks = {&disk, 1};
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.notes), "node 2: /logs has 4 % free\n");
  EXPECT_EQ(text_of(health.degraded), "");
  EXPECT_EQ(health.may_stop.size(), 3u);
}

TEST(Health, a_follower_is_behind_by_time_and_not_by_entries) {
  Cluster cluster;
  cluster.peer(1, 0, 2) = {
      .node_id = 2, .state = 1, .match_index = 100, .last_contact_ms = 5, .behind_ms = 300};
  EXPECT_EQ(text_of(cluster.evaluate().degraded), "");
  cluster.peer(1, 0, 2).match_index = 998;
  cluster.peer(1, 0, 2).behind_ms = 12'000;
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.degraded), "node 2 is behind in Raft group 0 by 12 s\n");
  EXPECT_EQ(health.may_stop, (Numbers{2}));
}

TEST(Health, without_a_link_between_two_nodes_the_third_must_stay) {
  Cluster cluster;
  cluster.cut(1, 2);
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.unhealthy), "");
  EXPECT_EQ(text_of(health.degraded),
            "nodes 1 and 2 cannot reach each other: check the network between them and their server logs\n");
  EXPECT_EQ(health.may_stop, (Numbers{1, 2}));
}

TEST(Health, a_node_that_runs_and_reaches_nobody_is_told_once) {
  Cluster cluster;
  cluster.cut(3, 1);
  cluster.cut(3, 2);
  cluster.group(1, 2).leader_id = 1;
  cluster.group(3, 2).leader_id = -1;
  EXPECT_EQ(text_of(cluster.evaluate().degraded),
            "node 3 is running but cannot reach any other node: see its server log\n");
}

TEST(Health, a_majority_without_data_is_no_reason_to_start_nodes) {
  Cluster cluster;
  cluster.lose_leaders();
  cluster.wipe(1);
  cluster.wipe(2);
  const Health health = cluster.evaluate();
  ASSERT_EQ(health.unhealthy.size(), 1u);
  EXPECT_TRUE(
      health.unhealthy[0].starts_with("Raft groups 0, 1 and 2 have no leader: nodes 1 and 2 are running but "
                                      "have no replica data. Check that the disks are mounted."))
      << health.unhealthy[0];
  EXPECT_EQ(health.unhealthy[0].find("start"), std::string::npos);
  EXPECT_EQ(health.may_stop, Numbers());
}

TEST(Health, without_a_leader_the_cause_is_told) {
  Cluster cluster;
  cluster.lose_leaders();
  EXPECT_EQ(text_of(cluster.evaluate().unhealthy),
            "Raft groups 0, 1 and 2 have no leader: an election is in progress\n");
  cluster.cut(1, 2);
  cluster.cut(1, 3);
  cluster.cut(2, 3);
  EXPECT_EQ(text_of(cluster.evaluate().unhealthy),
            "Raft groups 0, 1 and 2 have no leader: the voters are running but cannot reach each other\n");
  cluster.silence(2);
  cluster.silence(3);
  EXPECT_EQ(text_of(cluster.evaluate().unhealthy),
            "Raft groups 0, 1 and 2 have no leader: nodes 2 and 3 are unreachable; start them\n");
}

TEST(Health, of_a_node_that_learns_the_others_are_needed) {
  Cluster cluster;
  cluster.wipe(3);
  cluster.set_voters({1, 2});
  cluster.group(1, 2).leader_id = 1;
  const Health health = cluster.evaluate();
  EXPECT_EQ(
      text_of(health.degraded),
      "node 3 has no data for Raft groups 0, 1 and 2 yet and is resynchronizing from the other nodes\n");
  EXPECT_EQ(health.may_stop, (Numbers{3}));
}

TEST(Health, three_nodes_of_which_one_votes_are_no_healthy_cluster) {
  Cluster cluster;
  cluster.set_voters({1});
  for (std::size_t g = 0; g < 3; ++g) {
    for (const std::int32_t node : {1, 2, 3}) cluster.group(node, g).leader_id = 1;
  }
  const Health health = cluster.evaluate();
  EXPECT_EQ(
      text_of(health.degraded),
      "node 1 cannot be stopped safely yet, because some other nodes are not voters in all Raft groups\n");
  EXPECT_EQ(health.may_stop, (Numbers{2, 3}));
}

TEST(Health, a_clock_that_is_off_is_told) {
  Cluster cluster;
  cluster.status(2).wall_ms += 3'600'000 * 5;
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.notes), "node 2: its clock is 5 h ahead of the other nodes\n");
  EXPECT_EQ(text_of(health.degraded), "");
}

TEST(Health, names_the_listener_whose_certificate_expires) {
  Cluster cluster;
  const std::array own = {
      wire::NodeStatusResponse::ListenerCertificate{.listener = "partners", .end_ms = 999'999}};
  cluster.status(2).listener_certificates = own;
  EXPECT_TRUE(text_of(cluster.evaluate().degraded)
                  .starts_with("node 2: the certificate of listener partners has expired"));
}

TEST(Health, a_certificate_that_ends_is_told_in_time) {
  constexpr std::int64_t kDay = 24 * 3600 * 1000;
  const std::string to_do = ". Renew it; see \"certificate_ends\" in docs/reference/log-messages.md\n";
  Cluster cluster;
  cluster.status(1).certificate_end_ms = 1'000'000 + 61 * kDay;
  cluster.status(2).certificate_end_ms = 1'000'000 + 59 * kDay;
  EXPECT_EQ(text_of(cluster.evaluate().notes), "node 2: its certificate expires in 59 days" + to_do);
  EXPECT_EQ(text_of(cluster.evaluate().degraded), "");
  cluster.status(2).certificate_end_ms = 1'000'000 + 6 * kDay;
  cluster.status(3).certificate_end_ms = 999'999;
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.notes), "");
  EXPECT_EQ(text_of(health.degraded),
            "node 2: its certificate expires in 6 days" + to_do +
                "node 3: its certificate has expired, so TLS clients cannot connect" + to_do);
  EXPECT_EQ(health.may_stop, (Numbers{1, 2, 3}));
}

TEST(Health, nodes_that_are_open_to_others_are_told) {
  Cluster cluster;
  cluster.status(1).open_addresses = 1;
  cluster.status(3).open_addresses = 2;
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.notes),
            "nodes 1 and 3 accept unauthenticated connections: see \"open_to_others\" in "
            "docs/reference/log-messages.md\n");
  EXPECT_EQ(text_of(health.degraded), "");
}

TEST(Health, counts_entries_while_the_leader_knows_no_lag_time) {
  Cluster cluster;
  for (const std::int32_t follower : {1, 3}) cluster.peer(2, 1, follower).behind_ms = -1;
  cluster.peer(2, 1, 1).match_index = 900;
  const Health health = cluster.evaluate();
  EXPECT_EQ(text_of(health.degraded), "");
  EXPECT_EQ(health.may_stop, (Numbers{1, 2, 3}));
  cluster.peer(2, 1, 1).match_index = 1;
  EXPECT_EQ(text_of(cluster.evaluate().degraded),
            "node 1 is behind in Raft group 1 by 999 Raft log entries\n");
}

TEST(Health, names_exhausted_inodes) {
  Cluster cluster;
  std::vector<StatusResponse::Disk> disks{
      {.directory = "/d", .total_bytes = 100, .free_bytes = 90, .total_inodes = 200, .free_inodes = 19}};
  cluster.status(1).disks = disks;
  EXPECT_EQ(text_of(cluster.evaluate().notes), "node 1: /d has 90 % free and 19 of 200 inodes free\n");
  disks[0].free_bytes = disks[0].free_inodes = 0;
  cluster.group(1, 0).disk = StatusResponse::kDiskFull;
  EXPECT_TRUE(text_of(cluster.evaluate().degraded).contains("(/d has 0 of 200 inodes free)"));
}

TEST(Health, notes_a_configured_lane_that_is_not_in_use) {
  Cluster cluster;
  cluster.status(1).datagram_path = "udp";
  cluster.status(1).datagram_links = 6;
  EXPECT_EQ(text_of(cluster.evaluate().notes), "");
  cluster.status(1).datagram_links = 2;
  EXPECT_TRUE(text_of(cluster.evaluate().notes)
                  .starts_with("node 1: tuning.net.datagram_path is udp, but 4 of 6 links"));
}

TEST(Health, a_node_without_a_catalog_degrades_a_cluster_with_moved_raft_groups) {
  Cluster cluster;
  const Numbers placed{1, 2, 3};
  for (const std::int32_t node : placed) cluster.group(node, 0).placed_nodes = placed;
  cluster.status(1).topics = cluster.status(3).topics = 0;
  EXPECT_TRUE(text_of(cluster.evaluate().degraded).starts_with("node 2 has no current cluster metadata"));
}

TEST(Health, names_the_largest_user_of_a_limit) {
  Cluster cluster;
  const std::vector<StatusResponse::Limit> limits{
      {.name = "partitions", .used = 8, .maximum = 10, .largest = "topic orders"}};
  cluster.status(2).limits = limits;
  const Health health = cluster.evaluate();
  EXPECT_TRUE(text_of(health.notes)
                  .starts_with("node 2: the limit partitions is nearly reached (8 of 10), and the largest "
                               "user is topic orders"));
  EXPECT_EQ(text_of(health.degraded), "");
}

}  // namespace
}  // namespace esc::client
