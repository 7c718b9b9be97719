// What every node of the cluster says of itself and its groups, side by side.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster_client.h"
#include "esc/client/health.h"
#include "esc/wire/api/node_status.h"

namespace esc::esctl {

struct PeerReport {
  std::int32_t node = -1;
  std::int8_t state = 0;  // raft::ProgressState
  std::int64_t match = 0;
  std::int64_t last_contact_ms = -1;
  std::int64_t behind_ms = -1;
  bool position_known = true;
};

struct GroupReport {
  std::int8_t role = 0;  // raft::Role
  bool serving = false;
  std::int64_t term = 0;
  std::int32_t leader = -1;
  std::int64_t commit = 0;
  std::int64_t last = 0;
  std::int64_t durable = 0;
  std::int64_t applied = 0;
  std::int64_t records = 0;
  std::int64_t elected_ms = -1;
  std::int32_t previous_leader = -1;
  std::int32_t preferred_leader = -1;  // -1: it does not say (release 0.2.0)
  std::vector<PeerReport> peers;       // of the leader
  std::vector<std::int32_t> voters;
  std::vector<std::int32_t> learners;

  // A group that came after the cluster's foundation begins when every node has it.
  [[nodiscard]] bool begun() const { return term > 0 || !voters.empty(); }
};

struct NodeReport {
  std::int32_t id = -1;
  std::string address;
  std::string failure;  // why it gave no answer; empty when it did
  std::string version;
  std::int64_t uptime_ms = 0;
  std::vector<GroupReport> groups;  // by number
  // Since its start; -1: it does not say (release 0.1.0).
  std::int64_t log_writes = -1;
  std::int64_t log_write_us = -1;
  std::int64_t produces = -1;
  std::int64_t produce_us = -1;
  std::int64_t disk_bytes = -1;
  std::int64_t disk_free_bytes = -1;
  std::int32_t cluster_groups = -1;                             // that the cluster has, as this node knows
  std::shared_ptr<const Reply<wire::NodeStatusResponse>> told;  // all of it; null: no answer
  std::int64_t heard_ms = 0;                                    // when, by the clock here

  [[nodiscard]] bool answered() const { return failure.empty(); }
};

struct ClusterReport {
  std::string cluster_id;
  std::int32_t controller = -1;
  // Without the canary's; -1: nobody who answers knows the topics.
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  std::int64_t without_leader = 0;
  std::vector<NodeReport> nodes;   // by id
  std::string reported_by;         // address of the node whose lists these are
  std::int32_t unrecognized = -1;  // the node that was asked first, when it is none of the cluster (any more)

  // That serve.
  [[nodiscard]] std::size_t groups() const;
  // That the cluster has: some may wait for nodes that have to open them.
  [[nodiscard]] std::size_t groups_wanted() const;
  // What is to be done until they serve, as a sentence; empty: nothing.
  [[nodiscard]] std::string groups_to_do() const;
  [[nodiscard]] std::int64_t groups_led(std::int32_t node) const;
  // The node that leads the group in the highest term any node knows; nullptr: nobody does.
  [[nodiscard]] const NodeReport* leader_of(std::size_t group) const;
  // The node that has most of the group's log; nullptr: nobody has any.
  [[nodiscard]] const NodeReport* newest_of(std::size_t group) const;
};

// Asks one node. The report has the cause if the node does not respond.
[[nodiscard]] NodeReport report_node(std::int32_t id, const std::string& address, Deadline deadline);
// Asks any node for the list, then every node. Fails only when no node answers. A node that was removed knows
// the cluster as it was then: where it is asked, the leader of group 0 has the word.
[[nodiscard]] Result<ClusterReport> report_cluster(const Bootstrap& bootstrap, Deadline deadline);

[[nodiscard]] client::Health evaluate(const ClusterReport& report);

// Every node answers, every group has a leader, and every follower has all but the last few entries.
[[nodiscard]] bool caught_up(const ClusterReport& report);

}  // namespace esc::esctl
