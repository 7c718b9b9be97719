#include "admin_relay.h"

#include <algorithm>

#include "../core/waiting_calls.h"
#include "esc/controller/admin_codec.h"
#include "esc/controller/catalog_lease.h"
#include "esc/peer/services.h"

namespace esc::broker {
namespace {

constexpr std::size_t kPayloadBytesMax = 1024 * 1024;  // slightly below a peer link's message limit
constexpr Nanos kTryAgainAfter = kMillisecond;         // if the link is down or full

bool open(const catalog::CatalogRequest& admin_request) {
  return !admin_request.settled;
}

// Automatic topic creation gets a short timeout, because clients do not wait 30 seconds for Metadata.
Nanos response_timeout(const AdminCall& call) {
  return call.automatic ? controller::kLeaderTimeout : AdminRelay::kResponseTimeout;
}

// Returns how long to wait for a deposed leader. It no longer receives progress reports, so it responds to a
// user change only after all catalog leases have expired.
Nanos final_response_timeout(const AdminCall& call) {
  const bool of_users =
      std::ranges::any_of(call.admin_requests, [](const catalog::CatalogRequest& admin_request) {
        return std::holds_alternative<catalog::ChangeUser>(admin_request.asked) ||
               std::holds_alternative<catalog::RemoveUser>(admin_request.asked);
      });
  return AdminRelay::kFinalResponseTimeout + (of_users ? controller::CatalogLease::kOver : 0);
}

void settle(catalog::CatalogRequest& admin_request, wire::ErrorCode code, std::string message) {
  admin_request.reject(code, std::move(message));
  admin_request.settled = true;
}

// Encodes as many unsettled requests as fit into one message. Rejects any that is too large to forward.
std::vector<std::byte> encode_admin_requests(AdminCall& call) {
  std::vector<std::byte> payload;
  std::vector<std::byte> one;
  ByteWriter writer(payload);
  writer.number(static_cast<std::uint8_t>(call.validate_only));
  call.requested_changes = 0;
  for (catalog::CatalogRequest& admin_request : call.admin_requests) {
    if (!open(admin_request)) continue;
    one.clear();
    ByteWriter of_one(one);
    controller::encode(admin_request.asked, of_one);
    if (one.size() > kPayloadBytesMax / 2) {
      settle(
          admin_request, wire::ErrorCode::not_controller,
          "the request is too large to forward; send it to the controller (controller_id in the metadata)");
      continue;
    }
    if (payload.size() + one.size() > kPayloadBytesMax ||
        call.requested_changes == controller::kAdminRequestsMax)
      break;
    writer.bytes(one);
    ++call.requested_changes;
  }
  return payload;
}

}  // namespace

void AdminRelay::take(AdminCall& call, Nanos now) {
  call.settle_rejected();
  call.asked = NodeId(0);
  call.ask_at = now;
  call.find_until = now + controller::kLeaderTimeout;
  call.deadline = now + response_timeout(call);
  waiting_.push_back(call);
}

std::uint32_t AdminRelay::do_work(const View& view) {
  last_now_ = view.now;
  return poll_waiting_calls(waiting_, [&](AdminCall& call) { return advance(call, view); });
}

bool AdminRelay::has_delayed_response() {
  bool found = false;
  waiting_.for_each([&found](const AdminCall& call) { found = found || call.delays_response(); });
  return found;
}

bool AdminRelay::advance(AdminCall& call, const View& view) {
  // A node that stops does not wait for the leader's response, so the leader may have applied the request.
  if (call.asked != NodeId(0) && (view.shutting_down || should_stop_waiting(call, view)))
    lost(call, view.now);
  if (view.shutting_down)
    call.settle_all(wire::ErrorCode::not_controller, "this node is shutting down; retry on another node");
  if (std::ranges::none_of(call.admin_requests, open)) {
    const bool patient = view.now < call.deadline && !view.shutting_down;
    if (call.last_index > view.known && patient) return false;
    if (call.asked != NodeId(0)) rpc_.cancel(call.tag);
    hooks_.reply(call);
    return true;
  }
  if (call.asked != NodeId(0)) {
    if (view.now >= call.deadline)
      call.settle_all(wire::ErrorCode::request_timed_out,
                      "the controller did not respond in time; check whether the change was applied");
    return false;
  }
  if (!call.still_allowed()) {
    call.reject_outdated();
    return false;
  }
  if (view.leading) {
    hooks_.apply_change(call);
    return true;
  }
  if (view.now >= call.find_until) {
    call.settle_all(wire::ErrorCode::not_controller,
                    "no controller accepted the change in time; run esctl cluster status, then retry");
  } else if (view.leader != NodeId(0) && view.now >= call.ask_at) {
    ask(call, view);
  }
  return false;
}

// Returns true to stop waiting for the node that received the call. A deposed leader gets a grace period only
// if some request is not idempotent.
bool AdminRelay::should_stop_waiting(AdminCall& call, const View& view) {
  if (hooks_.links_to(call.asked).lacks_any_of(call.links)) return true;
  if (call.asked == view.leader) return false;
  const auto may_repeat = [](const catalog::CatalogRequest& admin_request) {
    return admin_request.settled || admin_request.repeatable();
  };
  if (std::ranges::all_of(call.admin_requests, may_repeat)) return true;
  if (call.last_word_until == 0) call.last_word_until = view.now + final_response_timeout(call);
  return view.now >= call.last_word_until;
}

void AdminRelay::ask(AdminCall& call, const View& view) {
  const std::vector<std::byte> payload = encode_admin_requests(call);
  if (call.requested_changes == 0) return;
  // advance() handles a missing response, because the reaction depends on the requests.
  const auto tag = rpc_.call_once({catalog::kCatalogGroup, view.leader},
                                  {.kind = peer::kServiceAdmin, .timeout = response_timeout(call)}, payload,
                                  [this, &call](std::optional<peer::RpcResponse> response) {
                                    if (response) on_outcomes(call, response->payload);
                                  });
  if (tag) {
    call.tag = *tag;
    call.asked = view.leader;
    call.links = hooks_.links_to(view.leader);
    call.find_for = call.find_until - view.now;
    call.last_word_until = 0;
    call.deadline = view.now + response_timeout(call);
  } else {
    call.ask_at = view.now + kTryAgainAfter;
  }
}

void AdminRelay::lost(AdminCall& call, Nanos now) {
  rpc_.cancel(call.tag);
  call.asked = NodeId(0);
  call.ask_at = now;
  call.find_until = now + controller::kLeaderTimeout;
  std::size_t left = call.requested_changes;
  for (catalog::CatalogRequest& admin_request : call.admin_requests) {
    if (left == 0) return;
    if (!open(admin_request)) continue;
    --left;
    if (admin_request.repeatable()) continue;
    settle(admin_request, wire::ErrorCode::request_timed_out,
           "the controller became unavailable before it responded; check whether the change was applied");
  }
}

void AdminRelay::on_outcomes(AdminCall& call, ByteView payload) {
  ByteReader reader(payload);
  const Index index(reader.number<std::uint64_t>());
  std::vector<catalog::AdminOutcome> outcomes;
  while (!reader.failed() && !reader.at_end() && outcomes.size() < call.requested_changes)
    outcomes.push_back(controller::decode_outcome(reader));
  if (!reader.at_end() || outcomes.size() != call.requested_changes) return;  // the call will time out
  call.asked = NodeId(0);
  call.find_until = last_now_ + call.find_for;  // excludes the leader's processing time
  call.last_index = std::max(call.last_index, index);
  auto outcome = outcomes.begin();
  for (catalog::CatalogRequest& admin_request : call.admin_requests) {
    if (outcome == outcomes.end()) break;
    if (!open(admin_request)) continue;
    catalog::AdminOutcome& told = *outcome++;
    // The node has lost leadership and will never apply the request, so retry with the new leader.
    if (told.code == wire::ErrorCode::not_controller) {
      call.ask_at = last_now_ + kAskAgainAfter;
      continue;
    }
    admin_request.outcome = std::move(told);
    admin_request.settled = true;
  }
}

}  // namespace esc::broker
