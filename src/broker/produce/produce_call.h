// The part of a produce request that concerns one core's groups, on that core: batches are appended in order
// and acknowledged when they are committed.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "../core/scatter.h"
#include "esc/wire/api/produce.h"
#include "esc/wire/compression.h"

namespace esc::broker {

// What is still to be done with the records of a batch, beside the core.
struct RecordWork {
  wire::ProduceBatchLimits limits;
  bool checked = false;  // they have been read
  std::optional<wire::CompressionSettings>
      compression{};  // the codec in which they are stored, if not their own
  // The batch in that, or the numbers of the records to blame; of `new`, until the core has it.
  ByteSpan compressed{};
};

struct TransactionalItem {
  txn::Writer writer;
  bool knows_abortable = false;  // the request's version has TRANSACTION_ABORTABLE
  Index branch{0};               // that the batch is in, until its coordinator has taken that
};

struct ProduceItem {
  PartitionId partition;
  RaftGroupId group;
  ByteView batch;  // validated; in the request's frame, in `held`, or packed anew in the request's memory
  std::size_t arrived_bytes = 0;  // of the batch, as the client sent it
  ByteSpan held;                  // request memory of its own, of a batch that came in pieces
  std::int32_t record_count = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  const char* reason = nullptr;               // why the batch was refused: static text
  std::int32_t bad_record = -1;               // the one to blame...
  std::span<const std::int32_t> bad_records;  // ...or several
  RecordWork* work = nullptr;
  TransactionalItem* transaction = nullptr;
  replica::BatchIds ids;
  Offset base_offset{-1};
  Offset log_start{-1};
  WallMs append_time = -1;
  std::optional<WallMs> max_timestamp;  // of the records, when somebody has looked at them
  // Up to here, when the client was found to have the right; nothing: it needs none.
  std::optional<Index> authorization_known;
  std::uint32_t replicas_min = 1;  // that must have the batch before it is acknowledged
  wire::ProduceResponse::Partition* answer = nullptr;
  ProduceItem* next = nullptr;  // of the same core

  void evaluate(const wire::BatchVerdict& verdict) {
    code = verdict.code;
    bad_record = verdict.record_index;
    if (verdict.max_timestamp) max_timestamp = verdict.max_timestamp;
    if (!verdict.ok()) reason = verdict.reason;
  }
  [[nodiscard]] const txn::Writer* writer() const {
    return transaction != nullptr ? &transaction->writer : nullptr;
  }
  [[nodiscard]] bool rejected_by_sequence() const {
    return code == wire::ErrorCode::out_of_order_sequence_number ||
           code == wire::ErrorCode::invalid_producer_epoch;
  }
};

struct ProduceCall : Part<ProduceItem>, ListNode<ProduceCall> {
  Request* request = nullptr;              // null: a canary of this node's own
  const Connection* connection = nullptr;  // tells connections apart; it may be closed
  std::string_view principal;              // of a client that needs rights; empty: not known
  bool has_groups = false;                 // that client is in a user group
  ProduceItem* cursor = nullptr;           // next to append
  Nanos started = 0;                       // when it came
  Nanos deadline = 0;
  std::span<replica::CommitWaiter> waiters;  // by group; this core's are those of its own
  std::uint32_t uncommitted = 0;             // groups we wait for
  bool sole = false;                         // the only call of its request, and on the request's own core
};

// What a ProduceCall runs on the owner's core.
void run_produce(Call& call, Broker& broker);

// Whether every batch of the call is on as many replicas as its topic asks for, and in its transaction, or
// never will be in time; then the items' codes say so.
[[nodiscard]] bool replicated(CoreContext& context, ProduceCall& call);

// How far the batches of a call have been appended, from the cursor on.
enum class AppendedUpTo : std::uint8_t { end, full_ring, held };

// After `end` the call replies by itself; otherwise it is to be asked again.
AppendedUpTo append_batches(ProduceCall& call);

// The batch at the cursor waits, and holds up only its own connection: the group has yet to create its
// partition, or a transaction has yet to end there.
[[nodiscard]] bool is_held(CoreContext& context, const ProduceCall& call);

}  // namespace esc::broker
