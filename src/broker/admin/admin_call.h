// An AdminCall carries the changes that one client request makes to the catalog (the cluster metadata). Each
// change is an admin request. The leader of Raft group 0 applies them in AdminQueue, and other nodes forward
// them through AdminRelay.
//
// Threading: the core of Raft group 0 owns the call from submit_admin_call() until it replies. Memory: uses
// the heap, because this is not a hot path.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "admin_requests.h"
#include "esc/broker/broker.h"
#include "esc/replica/commit_waiter.h"

namespace esc::broker {

struct AdminCall : Call, ListNode<AdminCall> {
  using Finish = void (*)(Broker&, AdminCall&);

  AdminCall() = default;
  AdminCall(Request& from, Finish answer, bool only_checks = false)
      : request(&from), validate_only(only_checks), finish(answer) {}

  Request* request = nullptr;  // null if the call does not come from a local client
  ClientIdentity client{};     // a copy, because the connection may close first
  // ClusterView::authorization_changed_at() when the client was authorized. It is nullopt if the call needs
  // no authorization.
  std::optional<Index> authorization_known{};
  bool validate_only = false;
  bool automatic = false;  // automatic topic creation, which does not wait for a controller election
  std::vector<CatalogRequest> admin_requests;
  Finish finish = nullptr;  // runs on the origin core, after which the call is deleted
  // State of AdminQueue.
  // `cursor` is the position of the next admin request to validate and propose.
  std::size_t cursor = 0;
  std::size_t committed = 0;  // the number of admin requests whose outcome is final
  std::size_t expected = 0;   // the value of `committed` once `last_index` is committed
  replica::CommitWaiter led;  // waits for confirmation of leadership while `asking` is set
  bool asking = false;
  // The index in Raft group 0 that must be applied before the reply, normally that of the last proposal.
  Index last_index;
  Term term;                     // the term of the proposals; 0 before the first
  Nanos lost_leadership_at = 0;  // when this node was deposed with a proposal in flight
  bool was_applied = false;
  Nanos known_since = 0;  // when all local cores had applied the change; 0 until then
  // When the call revoked a permission (io::Clock::since_boot()), or 0 if it revoked none. The response waits
  // until the revocation is in effect on all nodes.
  Nanos revoked_at = 0;
  // State of AdminRelay on the forwarding node.
  std::uint64_t tag = 0;
  NodeId asked;                       // the node whose response is awaited; 0 if none
  Nanos last_word_until = 0;          // the deadline for that node's response after it is deposed
  std::size_t requested_changes = 0;  // the number of admin requests that were sent to `asked`
  Nanos ask_at = 0;
  Nanos find_until = 0;  // the deadline for finding a leader that accepts the call
  Nanos find_for = 0;    // the time left until `find_until` when the call was sent
  Nanos deadline = 0;    // the deadline for the response
  // On the leader, the node that forwarded the call (0 for a local call). `tag` is then that node's tag.
  NodeId for_node;
};

// Returns true if the authorization decision for the call is still valid. Permissions can change while a call
// waits for a leader.
[[nodiscard]] bool still_allowed(const CoreContext& context, const AdminCall& call);
// Rejects every admin request that has no final outcome with NOT_CONTROLLER (41), so that the client retries.
void reject_outdated(AdminCall& call);

// Sends the call to the core of Raft group 0. `finish` runs on the calling core.
void submit_admin_call(CoreContext& context, std::unique_ptr<AdminCall> call);

}  // namespace esc::broker
