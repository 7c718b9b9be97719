// Provides the replication progress of Raft group 0 for DescribeQuorum. Only the leader has this data, so
// other nodes request it from the leader and resend lost requests.
//
// Threading: one instance per core, but only the one on the core of Raft group 0 receives calls. Memory: each
// call belongs to its request.
#pragma once

#include "esc/base/fixed_vector.h"
#include "esc/broker/core_context.h"
#include "esc/raft/configuration.h"

namespace esc::broker {

struct Request;

struct QuorumMember {
  NodeId node;
  bool is_voter = false;
  raft::Incarnation incarnation;
  Index received;               // last Raft log index that the member has received
  std::int64_t silent_ms = -1;  // time since the last contact, or -1 if there was none
};

struct QuorumView {
  NodeId leader;  // 0 if no leader has responded
  Term term;
  Index committed;
  FixedVector<QuorumMember, raft::kPeersMax + 1> members;
};

struct QuorumCall : Call, ListNode<QuorumCall> {
  Request* request = nullptr;
  QuorumView view;
  std::uint64_t tag = 0;
  Nanos deadline = 0;
  Nanos ask_again_at = 0;
};

class QuorumStatus {
 public:
  explicit QuorumStatus(CoreContext& context) : context_(context) {}

  // Fills in call.view and replies to the call. After a timeout it replies with an empty view.
  void enqueue(QuorumCall& call);
  void on_service(NodeId from, peer::Service service, ByteView payload);
  std::uint32_t do_work(Nanos now);

 private:
  [[nodiscard]] bool advance(QuorumCall& call, Nanos now);
  [[nodiscard]] QuorumView look() const;

  CoreContext& context_;
  IntrusiveList<QuorumCall> waiting_;
  std::uint64_t last_tag_ = 0;
};

}  // namespace esc::broker
