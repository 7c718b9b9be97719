#include "service_router.h"

#include <utility>

#include "esc/peer/services.h"

namespace esc::broker {
namespace {

constexpr std::uint64_t kTagStream = 0x74616773;

void ignore_reply(Call&) {}

}  // namespace

ServiceRouter::ServiceRouter(CoreContext& context, Serve serve)
    : context_(context),
      serve_(std::move(serve)),
      rpc_(*this, context.env().clock, context.router().self(), context.env().prng.fork(kTagStream).next()) {
  to_self_timer_.context = this;
  to_self_timer_.fire = [](io::Timer& timer) {
    auto& self = *static_cast<ServiceRouter*>(timer.context);
    for (const auto& message : std::exchange(self.to_self_, {})) self.deliver(*message);
  };
}

ServiceRouter::~ServiceRouter() {
  context_.env().clock.disarm(to_self_timer_);
}

bool ServiceRouter::linked(NodeId node) const {
  const replica::RaftGroup* const group = context_.router().replica_of(catalog::kCatalogGroup);
  return group != nullptr && group->linked(node);
}

FeatureLevel ServiceRouter::level_max(NodeId node) const {
  const replica::RaftGroup* const group = context_.router().replica_of(catalog::kCatalogGroup);
  return group == nullptr ? FeatureLevel(0) : group->level_max(node);
}

NodeId ServiceRouter::leader(RaftGroupId group) const {
  return context_.router().group_table().leader(group);
}

bool ServiceRouter::send(peer::RpcAddress to, peer::Service service, ByteView payload) {
  const Router& router = context_.router();
  const NodeId self = context_.options().node;
  const std::optional<CoreId> core = router.group_table().core(to.group);
  if (core == router.self() && to.node != self) return send_on_link(to, service, payload);
  if (core) post(*core, {.address = {to.group, self}, .service = service}, to.node, payload);
  return core.has_value();
}

void ServiceRouter::receive(const peer::RpcCaller& sender, ByteView payload) {
  const Router& router = context_.router();
  if (!peer::is_response(sender.service.kind)) {
    if (replica::RaftGroup* const group = router.replica_of(sender.address.group))
      serve_(*group, sender, payload);
    return;
  }
  const CoreId core = peer::Rpc::core_of(sender.service.tag);
  if (core == router.self()) return rpc_.on_response(sender, payload);
  // An earlier process may have had more cores.
  if (core.value() < router.cores()) post(core, sender, context_.options().node, payload);
}

void ServiceRouter::post(CoreId core, const peer::RpcCaller& sender, NodeId to, ByteView payload) {
  auto message = std::make_unique<Message>();
  message->sender = sender;
  message->to = to;
  message->payload.assign(payload.begin(), payload.end());
  Router& router = context_.router();
  if (core != router.self())
    return router.call<&ServiceRouter::arrive, &ignore_reply>(core, std::move(message));
  to_self_.push_back(std::move(message));
  context_.env().clock.arm(to_self_timer_, context_.env().clock.now());
}

void ServiceRouter::arrive(Message& message) {
  deliver(message);
  context_.router().reply(message);
}

void ServiceRouter::deliver(const Message& message) {
  if (message.to == context_.options().node) return receive(message.sender, message.payload);
  send_on_link({message.sender.address.group, message.to}, message.sender.service, message.payload);
}

bool ServiceRouter::send_on_link(peer::RpcAddress to, peer::Service service, ByteView payload) {
  replica::RaftGroup* const group = context_.router().replica_of(to.group);
  return group != nullptr && group->send_service(to.node, service, payload);
}

}  // namespace esc::broker
