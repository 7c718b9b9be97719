#include "pending_abort.h"

#include <utility>

#include "esc/base/fields.h"
#include "esc/peer/services.h"
#include "transactions.h"

namespace esc::broker {
namespace {

// Both the request and the response (docs/formats/peer.md).
struct AbortMessage {
  txn::Owner owner;
  bool was_open = false;
  bool has_outcome = false;
  wire::ErrorCode outcome = wire::ErrorCode::none;
  static void describe(auto& fields, auto& self) {
    fields(self.owner, self.was_open, self.has_outcome, self.outcome);
  }
};

}  // namespace

std::vector<std::byte> encode_abort(const PendingAbort& state) {
  return encode_fields(AbortMessage{state.owner, state.was_open, state.outcome.has_value(),
                                    state.outcome.value_or(wire::ErrorCode::none)});
}

std::optional<PendingAbort> decode_abort(ByteView payload) {
  ByteReader reader(payload);
  const auto message = read_fields<AbortMessage>(reader);
  if (reader.failed()) return std::nullopt;
  return PendingAbort{message.owner, message.has_outcome ? std::optional(message.outcome) : std::nullopt,
                      message.was_open};
}

void advance_abort(Transactions& transactions, const replica::RaftGroup& group, PendingAbort& pending_abort) {
  const RaftGroupId home = group.id();
  if (pending_abort.outcome || !group.caught_up()) return;
  const txn::Record* const record = transactions.of(home).state().find(pending_abort.owner.producer);
  if (record != nullptr && record->owner == pending_abort.owner && record->open()) {
    pending_abort.was_open = true;
    return transactions.send(
        {.kind = txn::Message::Kind::abort, .group = home, .writer = {pending_abort.owner, {}}});
  }
  if (record == nullptr) {
    pending_abort.outcome =
        pending_abort.was_open ? wire::ErrorCode::none : wire::ErrorCode::unknown_producer_id;
  } else if (record->previous == pending_abort.owner && record->verdict == txn::Verdict::commit) {
    pending_abort.outcome = wire::ErrorCode::invalid_txn_state;  // the producer committed first
  } else {
    const bool meant = record->owner == pending_abort.owner || record->previous == pending_abort.owner ||
                       pending_abort.was_open;
    pending_abort.outcome = meant ? wire::ErrorCode::none : wire::ErrorCode::invalid_producer_epoch;
  }
}

void advance_abort_at_leader(peer::Rpc& rpc, PendingAbort& pending_abort, std::function<void()> done) {
  constexpr peer::RpcMethod kAdvanceAbort{
      .kind = peer::kServiceAbortRequest, .timeout = kSecond, .resend_after = 200 * kMillisecond};
  rpc.call({.group = txn::coordinator_of(pending_abort.owner.producer)}, kAdvanceAbort,
           encode_abort(pending_abort),
           [&pending_abort, next = std::move(done)](std::optional<peer::RpcResponse> response) {
             const auto state = decode_abort(response ? response->payload : ByteView());
             if (state && state->owner == pending_abort.owner) pending_abort = *state;
             next();
           });
}

void serve_abort(Transactions& transactions, peer::Rpc& rpc, const replica::RaftGroup& group,
                 const peer::RpcCaller& caller, ByteView payload) {
  std::optional<PendingAbort> state = decode_abort(payload);
  if (!state || !group.leading()) return;  // the caller resends to the next leader
  advance_abort(transactions, group, *state);
  rpc.respond(caller, encode_abort(*state));
}

}  // namespace esc::broker
