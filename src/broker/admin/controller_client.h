// Handles everything that this node sends to the controller, which is the leader of Raft group 0: the
// operations of clients, lease requests, its addresses, and how far it has applied the catalog.
//
// An operation goes to the local controller::Controller first. If there is none, or if it is not the leader,
// an AdminCall continues through the AdminRelay, and the other operations fail with NOT_CONTROLLER (41).
//
// Threading: the controller's core.
#pragma once

#include "../core/service_router.h"
#include "address_reporter.h"
#include "admin_call.h"
#include "admin_relay.h"
#include "catalog_follower.h"
#include "lease_renewer.h"

namespace esc::controller {
class Controller;
}

namespace esc::broker {

class ControllerClient {
 public:
  ControllerClient(CoreContext& context, ServiceRouter& services, const CatalogFollower& follower);

  // `local` is null while the node has no replica of Raft group 0.
  void set_controller(controller::Controller* local) { local_ = local; }
  // Returns true if a forwarded call must return to the local controller.
  [[nodiscard]] bool needs_controller() { return relay_.has_delayed_response(); }

  // Each of these replies to the call when the operation is complete.
  void change_catalog(AdminCall& call);
  void change_nodes(NodeChangeCall& call);
  void request_levels(FeatureLevelCall& call);

  std::uint32_t do_work(Nanos now);

 private:
  template <class Operation>
  void reply_on_completion(ControllerCall<Operation>& call);
  void complete(AdminCall& call);
  // `leader` is another node.
  void report_address(Nanos now, NodeId leader);
  void report_progress(NodeId leader);

  CoreContext& context_;
  ServiceRouter& services_;
  const CatalogFollower& follower_;
  controller::Controller* local_ = nullptr;
  LeaseRenewer lease_;
  AddressReporter addresses_;
  AdminRelay relay_;
  NodeId reported_to_;  // the leader to which this node reported the index `reported_`
  Index reported_;
};

// Submits a call that has no client. `AdminCall::finish` runs on the calling core. Handlers use
// submit_client_call() instead.
void submit_admin_call(CoreContext& context, std::unique_ptr<AdminCall> call);

// Returns true if the authorization decision for the call is still valid. Permissions can change while a call
// waits for a leader.
[[nodiscard]] bool still_allowed(const CoreContext& context, const AdminCall& call);

}  // namespace esc::broker
