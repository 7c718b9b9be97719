// An operator's request to abort a transaction, which is polled until it has an outcome.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "esc/peer/rpc.h"
#include "esc/replica/raft_group.h"
#include "esc/txn/message.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

class Transactions;

struct PendingAbort {
  txn::Owner owner;
  std::optional<wire::ErrorCode> outcome;
  bool was_open = false;
};

[[nodiscard]] std::vector<std::byte> encode_abort(const PendingAbort& state);
[[nodiscard]] std::optional<PendingAbort> decode_abort(ByteView payload);

// Requests the abort or records its outcome, on the core of the coordinator's Raft group. As in Kafka, a
// transaction that is not open counts as aborted.
void advance_abort(Transactions& transactions, const replica::RaftGroup& group, PendingAbort& pending_abort);
// Lets the leader of that Raft group run advance_abort(). `pending_abort` must stay valid until `done` runs.
void advance_abort_at_leader(peer::Rpc& rpc, PendingAbort& pending_abort, std::function<void()> done);
// Handles kServiceAbortRequest.
void serve_abort(Transactions& transactions, peer::Rpc& rpc, const replica::RaftGroup& group,
                 const peer::RpcCaller& caller, ByteView payload);

}  // namespace esc::broker
