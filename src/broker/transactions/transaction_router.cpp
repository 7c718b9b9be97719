#include "transaction_router.h"

#include <memory>

#include "esc/base/fields.h"
#include "esc/broker/services.h"
#include "transactions.h"

namespace esc::broker {
namespace {

constexpr std::size_t kMessagesWaitingMax = 100'000;  // per Raft group
// A payload may exceed this by one message and still fits on every peer link.
constexpr std::size_t kForwardedBytes = 12 * kKiB;

void ignore_reply(ForwardCall&) {}

}  // namespace

void TransactionRouter::send(txn::Message message) {
  std::deque<txn::Message>& waiting = waiting_[message.to().value()];
  if (waiting.size() < kMessagesWaitingMax) waiting.push_back(std::move(message));
}

std::uint32_t TransactionRouter::do_work() {
  std::uint32_t work = 0;
  for (RaftGroupId id(0); id.value() < context_.options().groups; ++id) {
    if (waiting_[id.value()].empty() || context_.shutting_down()) continue;
    replica::RaftGroup* const group = context_.group(id);
    if (group == nullptr) send_to_core(id);
    if (group == nullptr || send_to_leader(*group)) ++work;
  }
  return work;
}

void TransactionRouter::send_to_core(RaftGroupId group) {
  auto call = std::make_unique<ForwardCall>();
  call->messages.swap(waiting_[group.value()]);
  Router& router = context_.router();
  router.call<&Transactions::receive, &ignore_reply>(router.core_of(group), std::move(call));
}

bool TransactionRouter::send_to_leader(replica::RaftGroup& group) {
  std::deque<txn::Message>& waiting = waiting_[group.id().value()];
  if (!group.linked(group.leader())) {
    waiting.clear();
    return false;
  }
  payload_.clear();
  ByteWriter writer(payload_);
  auto next = waiting.begin();
  for (; next != waiting.end() && payload_.size() < kForwardedBytes; ++next) write_fields(writer, *next);
  if (!group.send_service(group.leader(), {.kind = kServiceTransactions}, payload_)) return false;
  waiting.erase(waiting.begin(), next);
  return true;
}

std::vector<txn::Message> TransactionRouter::open(ByteView payload) {
  std::vector<txn::Message> messages;
  ByteReader reader(payload);
  while (!reader.at_end()) {
    const txn::Message& message = messages.emplace_back(read_fields<txn::Message>(reader));
    const bool known = message.kind >= txn::Message::Kind::join &&
                       message.kind <= txn::Message::Kind::abort && message.verdict <= txn::Verdict::commit;
    if (reader.failed() || !known) return {};
  }
  return messages;
}

}  // namespace esc::broker
