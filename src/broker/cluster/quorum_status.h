// How far the members of group 0 are, which only its leader knows: answered there, and asked of it elsewhere.
//
// Threading: one instance per core; that of group 0's core has the calls. Memory: the calls are their
// requests'. A message that is lost is sent again.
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
  Index received;               // the last entry of the log that is there
  std::int64_t silent_ms = -1;  // since it was heard from; -1: never
};

struct QuorumView {
  NodeId leader;  // 0: nobody has told
  Term term;
  Index committed;
  FixedVector<QuorumMember, raft::kPeersMax + 1> members;
};

struct QuorumCall : Call {
  Request* request = nullptr;
  QuorumView view;
  std::uint64_t tag = 0;
  Nanos deadline = 0;
  Nanos ask_again_at = 0;
};

class QuorumStatus {
 public:
  explicit QuorumStatus(CoreContext& context) : context_(context) {}

  // Replied to when the leader has told, or after a while without.
  void enqueue(QuorumCall& call);
  void on_service(NodeId from, peer::Service service, ByteView payload);
  std::uint32_t do_work(Nanos now);

 private:
  [[nodiscard]] bool advance(QuorumCall& call, Nanos now);
  [[nodiscard]] QuorumView look() const;

  CoreContext& context_;
  IntrusiveList<Call> waiting_;
  std::uint64_t last_tag_ = 0;
};

}  // namespace esc::broker
