// A ProduceCall is the part of a Produce request for the Raft groups of one core. That core appends the
// batches in order to each Raft group's ring (the in-memory buffer of its Raft log) and acknowledges them
// once they are committed. Its ProduceQueue runs the calls, and queues those that cannot proceed. The batches
// of one connection are appended in arrival order.
//
// Threading: one core. Memory: intrusive lists, one map entry per held connection, and ExpectedBatches.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <unordered_map>

#include "../core/scatter.h"
#include "esc/broker/request_manager.h"
#include "esc/wire/api/produce.h"
#include "esc/wire/compression.h"
#include "expected_batches.h"

namespace esc::broker {

class ProduceQueue;

// Describes the validation and recompression that the side thread (a background worker) must perform for one
// batch.
struct RecordWork {
  wire::ProduceBatchLimits limits;
  bool checked = false;                                    // the records are already validated
  std::optional<wire::CompressionSettings> compression{};  // set if the batch must be recompressed
  // The recompressed batch or, after an error, the indexes of the invalid records. The side thread allocates
  // it with `new`, and the core frees it.
  ByteSpan compressed{};
};

struct TransactionalItem {
  txn::Writer writer;
  bool knows_abortable = false;  // the request's version has TRANSACTION_ABORTABLE
  // A Raft index that identifies the transaction branch containing the batch. A branch is the part of a
  // transaction in one Raft group. The field is reset to 0 once the transaction coordinator has accepted or
  // rejected the branch.
  Index branch{0};
};

// Waits for the commit of all batches that one call has appended to one Raft group.
struct GroupCommit : replica::CommitWaiter {
  replica::RaftGroup* replica = nullptr;
  GroupCommit* next = nullptr;  // for another Raft group of the same call
};

// One partition's batch in a Produce request, with the result of appending it.
struct ProduceItem : PartitionItem {
  // The validated batch. The view normally points into the request buffer. It points into `held` if that
  // buffer is set, and into the request's memory if the batch was recompressed.
  ByteView batch;
  std::size_t arrived_bytes = 0;  // batch size as sent by the client
  // A separate buffer for this batch. It is set only if the request is processed while it still arrives (see
  // ProduceStream).
  ByteSpan held;
  std::int32_t record_count = 0;
  const char* reason = nullptr;               // static text that explains a rejection
  std::int32_t bad_record = -1;               // index of the invalid record, or -1
  std::span<const std::int32_t> bad_records;  // indexes, if several records are invalid
  RecordWork* work = nullptr;
  TransactionalItem* transaction = nullptr;
  // The event ids of the records. Producers supply these identifiers for deduplication.
  replica::BatchIds ids;
  Offset base_offset{-1};
  Offset log_start{-1};
  WallMs append_time = -1;
  std::optional<WallMs> max_timestamp;  // set if the records were parsed
  // The Raft index of the latest user or ACL change that the node had applied when it authorized this write.
  // It is unset if the client's access depends on neither users nor ACLs.
  std::optional<Index> authorization_known;
  replica::MirrorState mirror_state;
  std::uint32_t replicas_min = 1;  // replicas that must have the batch before it is acknowledged
  wire::ProduceResponse::Partition* answer = nullptr;
  ProduceItem* next = nullptr;  // next item for the same core
  GroupCommit commit;           // used only by the first appended item of each Raft group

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

struct ProduceCall : Part<ProduceItem, ProduceQueue>, ListNode<ProduceCall> {
  Request* request = nullptr;  // null for a canary (the node's own test write)
  // Identifies the client's connection. Do not dereference the pointer, because the connection may already be
  // closed.
  const Connection* connection = nullptr;
  std::string_view principal;     // empty if unknown or not needed for authorization
  bool has_groups = false;        // the client belongs to a user group
  ProduceItem* cursor = nullptr;  // next to append
  Nanos started = 0;              // arrival time of the request
  Nanos deadline = 0;
  Nanos unseen_at = 0;             // see ExpectedBatches::admits()
  GroupCommit* commits = nullptr;  // one for each Raft group to which the call has appended
  std::uint32_t uncommitted = 0;   // Raft groups that have yet to commit
  // True if the request has no other call and this call runs on the connection's core. The request buffer can
  // then be released as soon as the batches are appended.
  bool sole = false;
  flight::AppendTimes times;
};

class ProduceQueue {
 public:
  ProduceQueue(CoreContext& context, RequestManager& request_manager)
      : context_(context),
        request_manager_(request_manager),
        expected_(context.options().expected_batches_max) {}

  // Appends the call's batches now, or queues the call until that is possible.
  void run(ProduceCall& call);
  // Replies to a committed call once min.insync.replicas is met and any transaction coordinator has
  // responded.
  void conclude(ProduceCall& call);
  std::uint32_t do_work();
  // Copies the times of a commit into its call. The last commit of the call is the one that counts.
  void note_commit(ProduceCall& call, const GroupCommit& commit, Errc code) const;

 private:
  // The reason why append_batches() stopped.
  enum class AppendedUpTo : std::uint8_t { end, full_ring, held };

  // Appends batches, starting at call.cursor. After the result `end`, the commit triggers the reply. After
  // any other result, the queue must try again later.
  AppendedUpTo append_batches(ProduceCall& call);
  [[nodiscard]] bool go_on(ProduceCall& call);  // returns false if the Raft log's ring buffer is full
  std::uint32_t resume_held();
  std::uint32_t resume_blocked();

  CoreContext& context_;
  RequestManager& request_manager_;
  // Calls that wait for a partition to be created or for a transaction to end (see is_held()). The list has
  // at most one call per connection.
  IntrusiveList<ProduceCall> held_;
  // For each connection with a call in held_, the calls that arrived after that call.
  std::unordered_map<const Connection*, IntrusiveList<ProduceCall>> behind_;
  // Calls that wait for space in the Raft log's ring buffer. If a connection has calls both here and in
  // `held_`, the calls here arrived later.
  IntrusiveList<ProduceCall> blocked_;
  // Committed calls that wait for replicas or for a transaction coordinator.
  IntrusiveList<ProduceCall> replicating_;
  ExpectedBatches expected_;
};

}  // namespace esc::broker
