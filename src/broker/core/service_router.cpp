#include "service_router.h"

#include <utility>

#include "esc/peer/node_links.h"
#include "esc/peer/services.h"

namespace esc::broker {
namespace {

constexpr std::uint64_t kTagStream = 0x74616773;

}  // namespace

ServiceRouter::ServiceRouter(CoreContext& context, Serve serve)
    : context_(context),
      serve_(std::move(serve)),
      rpc_(*this, context.env().clock, context.router().self(), context.env().prng.fork(kTagStream).next()) {
  to_self_timer_.context = this;
  to_self_timer_.fire = [](io::Timer& timer) {
    auto& self = *static_cast<ServiceRouter*>(timer.context);
    for (const auto& message : std::exchange(self.to_self_, {}))
      self.deliver(message->envelope, message->payload);
  };
}

ServiceRouter::~ServiceRouter() {
  context_.env().clock.disarm(to_self_timer_);
}

LinkSet ServiceRouter::links_to(NodeId node) const {
  const replica::RaftGroup* const group = context_.router().replica_of(catalog::kCatalogGroup);
  return {.group_link = group != nullptr && group->linked(node),
          .node_link = node_links_ != nullptr && node_links_->up(node)};
}

FeatureLevel ServiceRouter::level_max(NodeId node) const {
  const replica::RaftGroup* const group = context_.router().replica_of(catalog::kCatalogGroup);
  if (node == context_.options().node && group == nullptr) return kFeatureLevelMax;
  if (node_links_ != nullptr && node_links_->up(node)) return node_links_->level_max(node);
  return group == nullptr ? FeatureLevel(0) : group->level_max(node);
}

void ServiceRouter::set_local_leader(RaftGroupId group, NodeId leader, Term term) {
  context_.router().group_table().set_leader(group, leader, term, context_.env().clock.now());
  rpc_.on_leader_changed(group);
}

void ServiceRouter::set_reported_leader(RaftGroupId group, const KnownLeader& reported) {
  const NodeId before = leader(group);
  context_.router().group_table().set_reported(group, reported, context_.env().clock.now());
  if (leader(group) != before) rpc_.on_leader_changed(group);
}

NodeId ServiceRouter::leader(RaftGroupId group) const {
  return context_.router().group_table().leader(group);
}

bool ServiceRouter::send(peer::RpcAddress to, peer::Service service, ByteView payload) {
  if (to.node == context_.options().node) {
    const Envelope envelope{to, service, Path::handler};
    const std::optional<CoreId> core = core_for(envelope);
    if (core) post(*core, envelope, payload);
    return core.has_value();
  }
  if (!context_.cluster().knows_level()) {
    // Only the controller's core can tell whether another node has already opened a node link.
    const bool has_node_link = node_links_ != nullptr && node_links_->up(to.node);
    return route({to, service, Path::group_link, has_node_link ? Path::node_link : Path::none}, payload);
  }
  if (service.kind == peer::kServiceTransactions)
    return route({to, service, Path::group_link, Path::node_link}, payload);
  return route({to, service, Path::node_link, Path::group_link}, payload);
}

void ServiceRouter::receive(const peer::RpcCaller& sender, ByteView payload) {
  route({sender.address, sender.service, Path::handler}, payload);
}

std::optional<CoreId> ServiceRouter::core_for(const Envelope& envelope) const {
  if (envelope.path == Path::node_link) return kControllerCore;
  const Router& router = context_.router();
  if (envelope.path == Path::group_link || !peer::is_response(envelope.service.kind))
    return router.group_table().core(envelope.address.group);
  const CoreId caller = peer::Rpc::core_of(envelope.service.tag);
  // An earlier process may have had more cores.
  return caller.value() < router.cores() ? std::optional(caller) : std::nullopt;
}

bool ServiceRouter::route(const Envelope& envelope, ByteView payload) {
  const std::optional<CoreId> core = core_for(envelope);
  if (!core) return fall_back(envelope, payload);
  if (*core == context_.router().self()) return deliver(envelope, payload);
  post(*core, envelope, payload);
  return true;
}

bool ServiceRouter::deliver(const Envelope& envelope, ByteView payload) {
  const auto& [address, service, path, fallback] = envelope;
  if (path == Path::node_link) {
    if (node_links_ == nullptr || !node_links_->send(address, service, payload))
      return fall_back(envelope, payload);
    context_.metrics().node_link_messages.add();
    return true;
  }
  replica::RaftGroup* const group = context_.router().replica_of(address.group);
  if (path == Path::group_link)
    return (group != nullptr && group->send_service(address.node, service, payload)) ||
           fall_back(envelope, payload);
  if (peer::is_response(service.kind)) {
    rpc_.on_response({address, service}, payload);
    return true;
  }
  if (group == nullptr && address.group != catalog::kCatalogGroup) return false;
  serve_(group, {address, service}, payload);
  return true;
}

bool ServiceRouter::fall_back(const Envelope& envelope, ByteView payload) {
  return envelope.fallback != Path::none &&
         route({envelope.address, envelope.service, envelope.fallback}, payload);
}

void ServiceRouter::post(CoreId core, const Envelope& envelope, ByteView payload) {
  auto message = std::make_unique<Message>();
  message->envelope = envelope;
  message->payload.assign(payload.begin(), payload.end());
  Router& router = context_.router();
  if (core != router.self())
    return router.call<&ServiceRouter::arrive, &ignore_reply>(core, std::move(message));
  to_self_.push_back(std::move(message));
  context_.env().clock.arm(to_self_timer_, context_.env().clock.now());
}

void ServiceRouter::arrive(Message& message) {
  deliver(message.envelope, message.payload);
  context_.router().reply(message);
}

}  // namespace esc::broker
