// Writes audit entries to the topic __audit, which it creates on first use.
//
//   each core --AuditCall--> core of the partition's Raft group --kServiceAudit--> leader
//             <-------------                                    <--kServiceAuditStored-- after the commit
//
// Each core acts as an idempotent producer with one batch in flight. It retries until the batch is stored,
// without creating duplicates. Meanwhile Audit queues new entries and counts those that do not fit. Clients
// never wait for these writes.
//
// Threading: one core. Memory: one batch, plus a few bytes for each batch that this core is committing.
#pragma once

#include <memory>
#include <vector>

#include "../produce/producer_ids.h"
#include "esc/broker/core_context.h"
#include "esc/replica/commit_waiter.h"

namespace esc::broker {

struct AdminCall;

struct AuditCall : Call, ListNode<AuditCall> {
  enum class Outcome : std::uint8_t { none, stored, no_such_producer };
  RaftGroupId group;
  PartitionId partition;
  ByteView batch;
  Outcome outcome = Outcome::none;
  std::uint64_t tag = 0;
  Nanos deadline = 0;
  Nanos ask_again_at = 0;
};

class AuditTopic {
 public:
  explicit AuditTopic(CoreContext& context);
  ~AuditTopic();

  std::uint32_t do_work(Nanos now);
  // Accepts a batch for storing. It must be called on the core that runs `call.group`. Replies when the batch
  // is committed or rejected, or after a timeout.
  void enqueue(AuditCall& call);
  void on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload);

 private:
  // A batch that this node has appended as the leader and that is not yet committed.
  struct Storing : replica::CommitWaiter {
    AuditTopic* topic = nullptr;
    RaftGroupId group;
    NodeId from;
    std::uint64_t tag = 0;
  };

  void send_next(Nanos now);
  void create_topic();
  void on_topic_created(const AdminCall&);
  void ask_for_producer(RaftGroupId group);
  void on_producer_id(const ProducerIdCall& call);
  void build_batch();
  // Handles the outcome of this core's batch. If it was stored, removes its entries from the audit queue.
  void sent(const AuditCall& call);

  void ask_leader(AuditCall& call, Nanos now);
  void store(RaftGroupId group, NodeId from, std::uint64_t tag, ByteView payload);
  void committed(Storing& storing, Errc code);
  void respond(RaftGroupId group, NodeId to, std::uint64_t tag, AuditCall::Outcome outcome);
  // Stores the leader's response in the waiting call that has this tag.
  void heard(std::uint64_t tag, AuditCall::Outcome outcome);

  CoreContext& context_;
  // State for sending this core's entries.
  AuditCall call_;
  ProducerIdCall producer_call_;
  bool under_way_ = false;  // True while `call_`, `producer_call_` or the creation of the topic is in flight.
  Nanos next_at_ = 0;
  std::int64_t producer_ = -1;
  std::int32_t sequence_ = 0;
  std::vector<std::byte> batch_;
  // The number of audit entries in `batch_`. They are the oldest entries of the audit queue.
  std::size_t batched_entries_ = 0;
  // State for storing batches in this core's Raft groups.
  IntrusiveList<AuditCall> waiting_;
  std::uint64_t last_tag_;
  std::vector<std::unique_ptr<Storing>> storing_;
};

}  // namespace esc::broker
