// The calls that carry an operation from the core of a client to the ControllerClient.
//
// Threading: the controller's core owns a call until it replies. Memory: uses the heap, because this is not a
// hot path.
#pragma once

#include <optional>

#include "../core/link_set.h"
#include "esc/broker/core_context.h"
#include "esc/broker/request.h"
#include "esc/controller/operations.h"
#include "esc/peer/rpc.h"

namespace esc::broker {

template <class Operation>
struct ControllerCall : Call, RouterOwned, Operation {
  Request* request = nullptr;
};
using NodeChangeCall = ControllerCall<controller::NodeChangeRequest>;
using FeatureLevelCall = ControllerCall<controller::FeatureLevelRequest>;

// The changes that one client request makes to the catalog. Handlers send it with submit_client_call().
struct AdminCall : ControllerCall<controller::AdminBatch>, ListNode<AdminCall> {
  using Finish = void (*)(Broker&, AdminCall&);

  AdminCall() = default;
  AdminCall(Request& from, Finish answer, bool only_checks = false) : finish(answer) {
    request = &from;
    validate_only = only_checks;
  }

  ClientIdentity client{};  // a copy, because the connection may close first
  // The version of the permissions with which the client was authorized, as returned by
  // ClusterView::authorization_changed_at(). It is nullopt if the call needs no authorization.
  std::optional<Index> authorization_known{};
  // The completion callback. It runs on the core that submitted the call. The call is deleted afterward.
  Finish finish = nullptr;
  // AdminRelay uses the following fields on the forwarding node.
  peer::Rpc::Tag tag = 0;  // valid while `asked` is set
  NodeId asked;            // the node whose response is awaited; 0 if none
  LinkSet links;           // the links to `asked` when the call was sent
  // If the node `asked` loses leadership, the relay waits for its response until this time.
  Nanos last_word_until = 0;
  std::size_t requested_changes = 0;  // the number of admin requests that were sent to `asked`
  Nanos ask_at = 0;
  Nanos find_until = 0;  // the deadline for finding a leader that accepts the call
  // The time that remained until `find_until` when the call was sent. The response restarts the timeout with
  // this remainder, so that the leader's processing time does not count.
  Nanos find_for = 0;
  Nanos deadline = 0;  // the deadline for the response
};

}  // namespace esc::broker
