#include "controller_client.h"

#include "esc/controller/controller.h"
#include "esc/peer/services.h"

namespace esc::broker {
namespace {

void finish_admin_call(Broker& origin, AdminCall& call) {
  call.finish(origin, call);
}

}  // namespace

ControllerClient::ControllerClient(CoreContext& context, ServiceRouter& services,
                                   const CatalogFollower& follower)
    : context_(context),
      services_(services),
      follower_(follower),
      lease_(context, services.rpc()),
      addresses_(context.options().own_record()),
      relay_(services.rpc(), {.links_to = [&services](NodeId node) { return services.links_to(node); },
                              .apply_change = [this](AdminCall& call) { local_->submit(call); },
                              .reply = [this](AdminCall& call) { complete(call); }}) {}

template <class Operation>
void ControllerClient::reply_on_completion(ControllerCall<Operation>& call) {
  call.on_complete = [this, &call] { context_.router().reply(call); };
}

void ControllerClient::complete(AdminCall& call) {
  if (local_ != nullptr) return local_->complete(call);
  call.complete();
}

void ControllerClient::change_catalog(AdminCall& call) {
  call.still_allowed = [this, &call] { return still_allowed(context_, call); };
  call.forward = [this, &call] { relay_.take(call, context_.env().clock.now()); };
  reply_on_completion(call);
  if (local_ != nullptr) return local_->submit(call);
  if (call.automatic && follower_.leader() == NodeId(0)) {
    call.settle_rejected();
    call.settle_all(wire::ErrorCode::not_controller, controller::kNotController);
  }
  call.forward();
}

void ControllerClient::change_nodes(NodeChangeCall& call) {
  reply_on_completion(call);
  if (local_ != nullptr) return local_->submit(call);
  call.code = wire::ErrorCode::not_controller;
  call.message = controller::kNotController;
  call.complete();
}

void ControllerClient::request_levels(FeatureLevelCall& call) {
  reply_on_completion(call);
  if (local_ != nullptr) return local_->submit(call);
  for (const NodeView& view : context_.cluster().nodes()) {
    const NodeId node = view.record.node;
    const bool is_seen = node == context_.options().node || services_.linked(node);
    call.nodes.push_back(
        {node, is_seen ? services_.level_max(node) : FeatureLevel(0), context_.env().clock.now()});
  }
  if (call.finalize) {
    call.code = wire::ErrorCode::not_controller;
    call.message = controller::kNotController;
  }
  call.complete();
}

std::uint32_t ControllerClient::do_work(Nanos now) {
  const NodeId leader = follower_.leader() == context_.options().node ? NodeId(0) : follower_.leader();
  if (follower_.started()) lease_.do_work(follower_.sent(), follower_.leader());
  if (leader != NodeId(0)) {
    if (follower_.started() && services_.linked(leader)) report_address(now, leader);
    report_progress(leader);
  }
  if (!follower_.started()) return 0;
  return relay_.do_work({.now = now,
                         .leader = leader,
                         .leading = local_ != nullptr && local_->leading(),
                         .shutting_down = context_.shutting_down(),
                         .known = follower_.applied()});
}

void ControllerClient::report_address(Nanos now, NodeId leader) {
  const std::vector<std::byte> report =
      addresses_.next_update({.now = now, .leader = leader, .list = &context_.cluster().catalog().nodes()});
  if (!report.empty() &&
      !services_.rpc().notify({catalog::kCatalogGroup, leader}, {.kind = peer::kServiceHome}, report))
    addresses_.on_send_failed();
}

void ControllerClient::report_progress(NodeId leader) {
  const Index applied = follower_.applied();
  if (leader == reported_to_ && reported_ == applied) return;
  const peer::Service report{.kind = peer::kServiceCatalogKnown, .tag = applied.value()};
  if (!services_.rpc().notify({catalog::kCatalogGroup, leader}, report, {})) return;
  reported_to_ = leader;
  reported_ = applied;
}

void submit_admin_call(CoreContext& context, std::unique_ptr<AdminCall> call) {
  context.router().call<&ControllerClient::change_catalog, &finish_admin_call>(kControllerCore,
                                                                               std::move(call));
}

bool still_allowed(const CoreContext& context, const AdminCall& call) {
  return !call.authorization_known ||
         (context.knows_authorization() &&
          context.cluster().authorization_changed_at(call.client.principal, !call.client.groups.empty()) <=
              *call.authorization_known);
}

}  // namespace esc::broker
