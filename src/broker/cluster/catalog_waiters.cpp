#include "catalog_waiters.h"

#include <algorithm>
#include <memory>

#include "../core/api_rules.h"
#include "../requests/connection.h"
#include "client_address.h"
#include "esc/peer/services.h"
#include "redirect.h"

namespace esc::broker {
namespace {

constexpr Nanos kResendAfter = 250 * kMillisecond;

// Returns true if the client disconnected or its authentication was revoked while the request waited.
bool is_gone(const Request& request) {
  return request.connection == nullptr || request.connection->login().over;
}

}  // namespace

bool CatalogWaiters::holds_up(const Request& request) const {
  const ApiRules& api = api_rules(request.header);
  if (api.before_authentication) return false;  // these handlers decide when to wait
  return !can_authorize_client(context_, request) ||
         ((!context_.cluster().current() || !waiting_.empty()) && api.needs_current_catalog);
}

void CatalogWaiters::hold(Request& request) {
  if (!request_manager_.detach_frame(request)) return;
  // Another node would advertise the first listener's addresses and does not know the client's identity. It
  // might not enforce ACLs either, because its configuration file can differ.
  if (api_rules(request.header).is_lookup && uses_first_listener(request) &&
      can_authorize_client(context_, request) &&
      context_.options().authorization != settings::AuthorizationMode::on)
    return pass_on(request);
  waiting_.push_back(&request);
}

std::uint32_t CatalogWaiters::do_work(Nanos now) {
  std::uint32_t work = 0;
  // Forwarding is pointless once this node can serve the requests itself.
  for (; !forwarded_.empty() && context_.cluster().current(); ++work) {
    ForwardedRequest& forwarded = forwarded_.pop_front();
    services_.rpc().cancel(forwarded.tag);
    context_.router().reply(forwarded);
  }
  while (!waiting_.empty()) {
    Request& request = *waiting_.front();
    const bool gone = is_gone(request);
    const bool known = context_.cluster().current() && can_authorize_client(context_, request);
    if (!gone && !known && !context_.shutting_down() && now - request.started < kTimeout) break;
    waiting_.pop_front();
    ++work;
    if (known && !gone) {
      resume_(*request.broker, request);
    } else {
      redirect_client(context_, request_manager_, request);
    }
  }
  return work;
}

// --- forwarding ----------------------------------------------------------------------------------------

void CatalogWaiters::pass_on(Request& request) {
  auto forwarded = std::make_unique<ForwardedRequest>();
  forwarded->request = &request;
  forwarded->frame.assign(request.frame.begin(), request.frame.end());
  forwarded->deadline = request.started + kTimeout;
  Router& router = context_.router();
  router.call<&CatalogWaiters::enqueue, &CatalogWaiters::take_response>(kControllerCore,
                                                                        std::move(forwarded));
}

void CatalogWaiters::enqueue(ForwardedRequest& forwarded) {
  const peer::RpcMethod method{.kind = peer::kServiceForwardedRequest,
                               .timeout = forwarded.deadline - context_.env().clock.now(),
                               .resend_after = kResendAfter};
  forwarded_.push_back(forwarded);
  forwarded.tag = services_.rpc().call(
      {.group = catalog::kCatalogGroup}, method, std::move(forwarded.frame),
      [this, &forwarded](std::optional<peer::RpcResponse> response) {
        if (response) forwarded.answer.assign(response->payload.begin(), response->payload.end());
        forwarded.ListNode<ForwardedRequest>::unlink();
        context_.router().reply(forwarded);
      },
      [this](std::uint32_t sends) { return linked_node(sends); });
}

NodeId CatalogWaiters::linked_node(std::uint32_t turn) const {
  std::vector<NodeId> linked;
  for (const NodeView& node : context_.cluster().nodes()) {
    if (services_.linked(node.record.node)) linked.push_back(node.record.node);
  }
  return linked.empty() ? NodeId(0) : linked[turn % linked.size()];
}

void CatalogWaiters::take_response(ForwardedRequest& forwarded) {
  Request& request = *forwarded.request;
  const bool any = !forwarded.answer.empty() && !is_gone(request) && can_authorize_client(context_, request);
  const ByteSpan room = any ? request.answer.next_buffer(forwarded.answer.size()) : ByteSpan();
  if (room.empty()) {  // fall back to waiting on this node
    waiting_.push_back(&request);
    return;
  }
  std::ranges::copy(forwarded.answer, room.begin());
  if (!request.answer.add_piece(room.first(forwarded.answer.size())))
    return request_manager_.protocol_error(request, "no memory for the response");
  request_manager_.release_frame(request);
  request.memory.release();
  request_manager_.complete(request);
}

// --- serving requests from other nodes -----------------------------------------------------------------

void CatalogWaiters::on_request(const peer::RpcCaller& caller, ByteView frame) {
  const auto header = wire::parse_request(frame);
  if (!context_.cluster().current() || !header || !api_rules(*header).is_lookup) return;
  // Only the forwarding node knows the client's identity. It responds itself once its ACLs are current.
  if (context_.options().authorization == settings::AuthorizationMode::on) return;
  const ByteSpan copy = request_manager_.request_pool().allocate(frame.size());
  Request* const request = copy.empty() ? nullptr : request_manager_.new_request();
  if (request == nullptr) {
    if (!copy.empty()) request_manager_.request_pool().free(copy);
    return;
  }
  std::ranges::copy(frame, copy.begin());
  request->assembled = copy;
  request->frame = ByteView(copy).first(frame.size());
  request->frame_bytes = static_cast<std::uint32_t>(frame.size());
  request->pass_back = &with_component<&CatalogWaiters::pass_back>;
  request->forwarder = caller;
  request_manager_.dispatch(*request);
}

void CatalogWaiters::pass_back(const Request& request) {
  std::vector<std::byte> answer;
  for (const struct iovec& piece : request.answer.pieces()) {
    const auto* const bytes = static_cast<const std::byte*>(piece.iov_base);
    answer.insert(answer.end(), bytes, bytes + piece.iov_len);
  }
  if (answer.empty()) return;  // the handler produced no response
  services_.rpc().respond(request.forwarder, answer);
}

}  // namespace esc::broker
