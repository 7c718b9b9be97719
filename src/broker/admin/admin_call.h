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

#include "esc/broker/core_context.h"
#include "esc/broker/request.h"
#include "esc/catalog/admin_requests.h"
#include "esc/peer/rpc.h"
#include "esc/replica/commit_waiter.h"

namespace esc::broker {

struct AdminCall : Call, RouterOwned, ListNode<AdminCall> {
  using Finish = void (*)(Broker&, AdminCall&);

  AdminCall() = default;
  AdminCall(Request& from, Finish answer, bool only_checks = false)
      : request(&from), validate_only(only_checks), finish(answer) {}

  Request* request = nullptr;  // null if the call does not come from a local client
  ClientIdentity client{};     // a copy, because the connection may close first
  // The version of the permissions with which the client was authorized, as returned by
  // ClusterView::authorization_changed_at(). It is nullopt if the call needs no authorization.
  std::optional<Index> authorization_known{};
  bool validate_only = false;
  bool automatic = false;  // automatic topic creation, which does not wait for a controller election
  std::vector<catalog::CatalogRequest> admin_requests;
  // The completion callback. It runs on the core that submitted the call. The call is deleted afterward.
  Finish finish = nullptr;
  // AdminQueue uses the following fields.
  //
  // `cursor` is the position in `admin_requests` of the next request to validate and propose.
  std::size_t cursor = 0;
  std::size_t committed = 0;  // the number of admin requests whose outcome is final
  // The value that `committed` will have when the Raft log entry at `last_index` is committed.
  std::size_t expected = 0;
  // Waits for a majority to confirm that this node is still the leader. `asking` is true during the wait.
  replica::CommitWaiter led;
  bool asking = false;
  // The reply waits until Raft group 0 has applied its log up to this index. This is normally the index of
  // the call's last proposal.
  Index last_index;
  Term term;                     // the term of the proposals; 0 before the first
  Nanos lost_leadership_at = 0;  // when this node was deposed with a proposal in flight
  bool was_applied = false;
  // The time at which all cores of this node had applied `last_index`, or 0 if they have not yet. The timeout
  // for the other nodes starts at this time.
  Nanos known_since = 0;
  // The time (io::Clock::since_boot()) at which the call revoked a permission, or 0 if it revoked none. The
  // response waits until the revocation is in effect on all nodes.
  Nanos revoked_at = 0;
  // AdminRelay uses the following fields on the forwarding node.
  peer::Rpc::Tag tag = 0;  // valid while `asked` is set
  NodeId asked;            // the node whose response is awaited; 0 if none
  // If the node `asked` loses leadership, the relay waits for its response until this time.
  Nanos last_word_until = 0;
  std::size_t requested_changes = 0;  // the number of admin requests that were sent to `asked`
  Nanos ask_at = 0;
  Nanos find_until = 0;  // the deadline for finding a leader that accepts the call
  // The time that remained until `find_until` when the call was sent. The response restarts the timeout with
  // this remainder, so that the leader's processing time does not count.
  Nanos find_for = 0;
  Nanos deadline = 0;                        // the deadline for the response
  std::optional<peer::RpcCaller> forwarder;  // set if another node has forwarded the call to this leader
};

// Returns true if the authorization decision for the call is still valid. Permissions can change while a call
// waits for a leader.
[[nodiscard]] bool still_allowed(const CoreContext& context, const AdminCall& call);
// Sets the error NOT_CONTROLLER (41) on every admin request whose outcome is not final, so that the client
// retries. Call it if still_allowed() returns false.
void reject_outdated(AdminCall& call);

// Sends the call to the core of Raft group 0. `finish` runs on the calling core. Handlers use
// submit_client_call() instead.
void submit_admin_call(CoreContext& context, std::unique_ptr<AdminCall> call);

}  // namespace esc::broker
