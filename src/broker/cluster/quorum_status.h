// Provides the replication progress of Raft group 0 for DescribeQuorum. Only the leader has this data.
#pragma once

#include <functional>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/peer/rpc.h"
#include "esc/raft/configuration.h"
#include "node_reports.h"

namespace esc::broker {

struct QuorumMember {
  NodeId node;
  bool is_voter = false;
  raft::Incarnation incarnation;
  Index received;               // last Raft log index that the member has received
  std::int64_t silent_ms = -1;  // time since the last contact, or -1 if there was none
  static void describe(auto& fields, auto& self) {
    fields(self.node, self.is_voter, self.incarnation, self.received, self.silent_ms);
  }
};

struct QuorumView {
  NodeId leader;  // 0 if no leader has responded
  Term term;
  Index committed;
  std::vector<QuorumMember> members;  // includes the nodes that follow the catalog without a replica
  static void describe(auto& fields, auto& self) { fields(self.term, self.committed, self.members); }
};

// Asks the leader of Raft group 0. After a timeout, `done` gets an empty view.
void request_quorum(peer::Rpc& rpc, std::function<void(const QuorumView&)> done);
// Handles kServiceQuorumRequest.
void report_quorum(CoreContext& context, peer::Rpc& rpc, const replica::RaftGroup& group,
                   const NodeReports& reports, const peer::RpcCaller& caller);

}  // namespace esc::broker
