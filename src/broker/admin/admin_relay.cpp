#include "admin_relay.h"

#include <algorithm>

#include "../core/waiting_calls.h"
#include "esc/broker/services.h"
#include "order_codec.h"
#include "rights_lease.h"

namespace esc::broker {
namespace {

constexpr std::size_t kPayloadBytesMax = 1024 * 1024;  // what a link takes in one message, and some less
constexpr Nanos kTryAgainAfter = kMillisecond;         // the link has one message of ours at a time

bool open(const CatalogOrder& order) {
  return !order.settled;
}

// Clients do not give metadata half a minute.
Nanos answer_patience(const AdminCall& call) {
  return call.automatic ? AdminRelay::kLeaderPatience : AdminRelay::kAnswerPatience;
}

// What takes a user's rights away is answered when all nodes know of it. Who leads no longer is not told that
// they do, and waits until their leases are over.
Nanos last_word_patience(const AdminCall& call) {
  const bool of_users = std::ranges::any_of(call.orders, [](const CatalogOrder& order) {
    return std::holds_alternative<ChangeUser>(order.asked) || std::holds_alternative<RemoveUser>(order.asked);
  });
  return AdminRelay::kLastWordPatience + (of_users ? RightsLease::kOver : 0);
}

void settle(CatalogOrder& order, wire::ErrorCode code, std::string message) {
  order.refuse(code, std::move(message));
  order.settled = true;
}

void settle_all(AdminCall& call, wire::ErrorCode code, std::string_view message) {
  for (CatalogOrder& order : call.orders) {
    if (open(order)) settle(order, code, std::string(message));
  }
}

// The next orders that fit into a message. One that fits into none is settled.
std::vector<std::byte> encode_orders(AdminCall& call) {
  std::vector<std::byte> payload;
  std::vector<std::byte> one;
  ByteWriter writer(payload);
  writer.number(static_cast<std::uint8_t>(call.validate_only));
  call.asked_orders = 0;
  for (CatalogOrder& order : call.orders) {
    if (!open(order)) continue;
    one.clear();
    ByteWriter of_one(one);
    encode(order.asked, of_one);
    if (one.size() > kPayloadBytesMax / 2) {
      settle(
          order, wire::ErrorCode::not_controller,
          "the request is too large to forward; send it to the controller (controller_id in the metadata)");
      continue;
    }
    if (payload.size() + one.size() > kPayloadBytesMax || call.asked_orders == AdminRelay::kOrdersMax) break;
    writer.bytes(one);
    ++call.asked_orders;
  }
  return payload;
}

}  // namespace

void AdminRelay::take(AdminCall& call, Nanos now) {
  for (CatalogOrder& order : call.orders)
    order.settled = order.settled || order.outcome.code != wire::ErrorCode::none;
  call.asked = NodeId(0);
  call.ask_at = now;
  call.find_until = now + kLeaderPatience;
  call.deadline = now + answer_patience(call);
  waiting_.push_back(call);
}

std::uint32_t AdminRelay::do_work(const View& view) {
  last_now_ = view.now;
  std::uint32_t work = look_again(waiting_, [&](AdminCall& call) { return advance(call, view); });
  for (std::size_t count = answers_.size(); count > 0; --count) {
    Answer answer = std::move(answers_.front());
    answers_.pop_front();
    // One whose link is down has nobody to go to: that node asks again, or says that it does not know.
    if (!hooks_.linked(answer.to)) continue;
    const peer::Service service{.kind = kServiceAdminDone, .tag = answer.tag};
    if (hooks_.send(answer.to, service, answer.payload)) {
      ++work;
    } else {
      answers_.push_back(std::move(answer));
    }
  }
  return work;
}

bool AdminRelay::advance(AdminCall& call, const View& view) {
  // A node that stops does not wait for the leader's response, so the leader may have applied the request.
  if (call.asked != NodeId(0) && (view.shutting_down || asked_in_vain(call, view))) lost(call, view.now);
  if (view.shutting_down)
    settle_all(call, wire::ErrorCode::not_controller, "this node is shutting down; retry on another node");
  if (std::ranges::none_of(call.orders, open)) {
    const bool patient = view.now < call.deadline && !view.shutting_down;
    if (call.last_index > view.known && patient) return false;
    hooks_.reply(call);
    return true;
  }
  if (call.asked != NodeId(0)) {
    if (view.now >= call.deadline)
      settle_all(call, wire::ErrorCode::request_timed_out,
                 "the controller did not respond in time; check whether the change was applied");
    return false;
  }
  if (!hooks_.allowed(call)) {
    refuse_outdated(call);
    return false;
  }
  if (view.leading) {
    hooks_.carry_out(call);
    return true;
  }
  if (view.now >= call.find_until) {
    settle_all(call, wire::ErrorCode::not_controller,
               "no controller accepted the change in time; run esctl cluster status, then retry");
  } else if (view.leader != NodeId(0) && view.now >= call.ask_at) {
    ask(call, view);
  }
  return false;
}

// Who leads no longer answers soon, if it is sure of what it has done. It is not waited for where the next
// one may do everything once more.
bool AdminRelay::asked_in_vain(AdminCall& call, const View& view) {
  if (!hooks_.linked(call.asked)) return true;
  if (call.asked == view.leader) return false;
  const auto may_repeat = [](const CatalogOrder& order) { return order.settled || order.repeatable(); };
  if (!hooks_.sure(call.asked) || std::ranges::all_of(call.orders, may_repeat)) return true;
  if (call.last_word_until == 0) call.last_word_until = view.now + last_word_patience(call);
  return view.now >= call.last_word_until;
}

void AdminRelay::ask(AdminCall& call, const View& view) {
  const std::vector<std::byte> payload = encode_orders(call);
  if (call.asked_orders == 0) return;
  call.tag = ++last_tag_;
  if (hooks_.send(view.leader, {.kind = kServiceAdmin, .tag = call.tag}, payload)) {
    call.asked = view.leader;
    call.find_for = call.find_until - view.now;
    call.last_word_until = 0;
    call.deadline = view.now + answer_patience(call);
  } else {
    call.ask_at = view.now + kTryAgainAfter;
  }
}

void AdminRelay::lost(AdminCall& call, Nanos now) {
  call.asked = NodeId(0);
  call.ask_at = now;
  call.find_until = now + kLeaderPatience;
  std::size_t left = call.asked_orders;
  for (CatalogOrder& order : call.orders) {
    if (left == 0) return;
    if (!open(order)) continue;
    --left;
    if (order.repeatable()) continue;
    settle(order, wire::ErrorCode::request_timed_out,
           "the controller became unavailable before it responded; check whether the change was applied");
  }
}

void AdminRelay::on_outcomes(std::uint64_t tag, ByteView payload) {
  AdminCall* found = nullptr;
  waiting_.for_each([&](AdminCall& call) {
    if (call.asked != NodeId(0) && call.tag == tag) found = &call;
  });
  if (found == nullptr) return;  // it was given up, or asked of another node
  AdminCall& call = *found;
  ByteReader reader(payload);
  const Index index(reader.number<std::uint64_t>());
  std::vector<OrderOutcome> outcomes;
  while (!reader.failed() && !reader.at_end() && outcomes.size() < call.asked_orders)
    outcomes.push_back(decode_outcome(reader));
  if (!reader.at_end() || outcomes.size() != call.asked_orders) return;  // the deadline ends it
  const bool sure = hooks_.sure(call.asked);
  call.asked = NodeId(0);
  call.find_until = last_now_ + call.find_for;  // its work does not count as a search
  call.last_index = std::max(call.last_index, index);
  auto outcome = outcomes.begin();
  for (CatalogOrder& order : call.orders) {
    if (outcome == outcomes.end()) break;
    if (!open(order)) continue;
    OrderOutcome& told = *outcome++;
    // It led no longer: whoever does is asked.
    if (told.code == wire::ErrorCode::not_controller && (sure || order.repeatable())) {
      call.ask_at = last_now_ + kAskAgainAfter;
      continue;
    }
    order.outcome = std::move(told);
    order.settled = true;
  }
}

// --- at the leader --------------------------------------------------------------------------------------

std::unique_ptr<AdminCall> AdminRelay::accept(NodeId from, std::uint64_t tag, ByteView payload) {
  if (for_others_ == kForOthersMax) return nullptr;
  auto call = std::make_unique<AdminCall>();
  ByteReader reader(payload);
  call->validate_only = reader.number<std::uint8_t>() != 0;
  while (!reader.at_end()) {
    std::optional<CatalogOrder> order = decode_order(reader);
    if (!order || call->orders.size() == kOrdersMax) return nullptr;
    call->orders.push_back(*std::move(order));
  }
  if (call->orders.empty()) return nullptr;
  call->for_node = from;
  call->tag = tag;
  ++for_others_;
  return call;
}

void AdminRelay::answer(const AdminCall& call) {
  ESC_ASSERT(for_others_ > 0);
  --for_others_;
  Answer& answer = answers_.emplace_back();
  answer.to = call.for_node;
  answer.tag = call.tag;
  ByteWriter writer(answer.payload);
  writer.number(call.last_index.value());
  for (const CatalogOrder& order : call.orders) encode(order.outcome, writer);
}

}  // namespace esc::broker
