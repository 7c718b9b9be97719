// An end-to-end health check. The leader of each Raft group commits a test record, the canary, which proves
// that a majority can store data. The check requires Describe permission on the cluster.
//
// The topic __esctl_canary has one partition per Raft group and a retention of one hour.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster_client.h"
#include "esc/wire/api/node_status.h"

namespace esc::esctl {

using wire::kCanaryTopic;

struct CanaryResult {
  struct Partition {
    std::int32_t leader = -1;  // the node that acknowledged the record
    bool committed = false;
    double milliseconds = 0;  // latency of the acknowledged request
    std::string failure;      // the last failure, when not committed
  };
  std::vector<Partition> partitions;

  [[nodiscard]] bool all() const;
  [[nodiscard]] std::size_t committed() const;
  [[nodiscard]] std::string first_error() const;
};

enum class RaftGroupCount : std::uint8_t {
  as_given,
  as_reported,  // the given number applies only until a node reports the cluster's number
};

// Retries until every Raft group has committed or the deadline passes. `bootstrap` must list all nodes.
// Failed commits are reported in the result.
[[nodiscard]] CanaryResult commit_canary(const Bootstrap& bootstrap, std::uint32_t groups, Deadline deadline,
                                         RaftGroupCount count = RaftGroupCount::as_given);

}  // namespace esc::esctl
