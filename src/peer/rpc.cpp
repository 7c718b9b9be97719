#include "esc/peer/rpc.h"

#include <algorithm>
#include <utility>

#include "esc/base/assert.h"

namespace esc::peer {
namespace {

std::uint16_t response_kind(std::uint16_t request_kind) {
  return static_cast<std::uint16_t>(request_kind + 1);
}

}  // namespace

Rpc::Rpc(RpcTransport& transport, io::Clock& clock, CoreId core, std::uint64_t random)
    : transport_(transport), clock_(clock), next_tag_(random * kTagStep + core.value()) {
  ESC_ASSERT(core.value() < kTagStep);
}

Rpc::~Rpc() {
  for (auto& [tag, call] : pending_) clock_.disarm(call);
}

Rpc::Tag Rpc::call(RpcAddress to, const RpcMethod& method, std::vector<std::byte> request, Done done,
                   Fallback fallback) {
  ESC_ASSERT(method.resend_after > 0);
  Pending& added = add(to, method, std::move(done));
  added.request = std::move(request);
  added.fallback = std::move(fallback);
  if (shut_down_) {
    clock_.arm(added, added.expires_at);
  } else {
    transmit(added);
  }
  return added.tag;
}

std::optional<Rpc::Tag> Rpc::call_once(RpcAddress to, const RpcMethod& method, ByteView request, Done done) {
  if (shut_down_ || !notify(to, {.kind = method.kind, .tag = next_tag_}, request)) return std::nullopt;
  Pending& added = add(to, {.kind = method.kind, .timeout = method.timeout}, std::move(done));
  clock_.arm(added, added.expires_at);
  return added.tag;
}

Rpc::Pending& Rpc::add(RpcAddress to, const RpcMethod& method, Done done) {
  Pending& call = pending_[next_tag_];
  call.tag = std::exchange(next_tag_, next_tag_ + kTagStep);
  call.to = to;
  call.method = method;
  call.expires_at = clock_.now() + (shut_down_ ? 0 : method.timeout);
  call.done = std::move(done);
  call.context = this;
  call.fire = [](io::Timer& timer) {
    static_cast<Rpc*>(timer.context)->on_timer(static_cast<Pending&>(timer));
  };
  return call;
}

void Rpc::transmit(Pending& call) {
  RpcAddress to = call.to;
  if (to.node == NodeId(0) && call.fallback && transport_.leader(to.group) == NodeId(0))
    to.node = call.fallback(call.sends);
  const bool sent = notify(to, {.kind = call.method.kind, .tag = call.tag}, call.request);
  if (sent) ++call.sends;
  clock_.arm(call,
             std::min(call.expires_at, clock_.now() + (sent ? call.method.resend_after : kUnsentRetry)));
}

void Rpc::on_timer(Pending& call) {
  if (clock_.now() >= call.expires_at) return finish(call, std::nullopt);
  transmit(call);
}

void Rpc::finish(Pending& call, std::optional<RpcResponse> response) {
  const Done done = std::move(call.done);
  cancel(call.tag);
  done(response);
}

void Rpc::cancel(Tag tag) {
  const auto found = pending_.find(tag);
  if (found == pending_.end()) return;
  clock_.disarm(found->second);
  pending_.erase(found);
}

bool Rpc::notify(RpcAddress to, Service service, ByteView payload) {
  if (to.node == NodeId(0)) to.node = transport_.leader(to.group);
  return to.node != NodeId(0) && transport_.send(to, service, payload);
}

void Rpc::respond(const RpcCaller& caller, ByteView payload) {
  notify(caller.address, {.kind = response_kind(caller.service.kind), .tag = caller.service.tag}, payload);
}

void Rpc::on_response(const RpcCaller& responder, ByteView payload) {
  const auto found = pending_.find(responder.service.tag);
  if (found == pending_.end()) return;
  Pending& call = found->second;
  if (responder.service.kind == response_kind(call.method.kind) && responder.address.group == call.to.group)
    finish(call, RpcResponse{.from = responder.address.node, .payload = payload});
}

void Rpc::on_leader_changed(RaftGroupId group) {
  for (auto& [tag, call] : pending_) {
    if (call.method.resend_after > 0 && call.to.node == NodeId(0) && call.to.group == group)
      clock_.arm(call, clock_.now());
  }
}

void Rpc::shutdown() {
  shut_down_ = true;
  for (auto& [tag, call] : pending_) {
    call.expires_at = clock_.now();
    clock_.arm(call, call.expires_at);
  }
}

}  // namespace esc::peer
