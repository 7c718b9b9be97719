// Writes audit entries to the topic __audit, which it creates on first use.
//
//   each core --kServiceAudit--> leader of the partition's Raft group
//   each core <--kServiceAuditStored-- after the commit
//
// Each core acts as an idempotent producer with one batch in flight. It retries until the batch is stored,
// without creating duplicates. Meanwhile Audit queues new entries and counts those that do not fit. Clients
// never wait for these writes.
//
// Threading: one core. Memory: one batch, plus a few bytes for each batch that this core is committing.
#pragma once

#include <memory>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/peer/rpc.h"
#include "esc/replica/commit_waiter.h"

namespace esc::broker {

struct AdminCall;

class AuditTopic {
 public:
  AuditTopic(CoreContext& context, peer::Rpc& rpc) : context_(context), rpc_(rpc) {}

  void do_work(Nanos now);
  // Handles kServiceAudit. Sends no response if there is no room, the partition is missing or this node is
  // not the leader. The caller then retries.
  void store(replica::RaftGroup& group, const peer::RpcCaller& caller, ByteView payload);

 private:
  enum class Outcome : std::uint8_t { none, stored, no_such_producer };
  // A batch that this node has appended as the leader and that is not yet committed.
  struct Storing : replica::CommitWaiter {
    AuditTopic* topic = nullptr;
    peer::RpcCaller caller;
  };

  void create_topic();
  void on_topic_created(const AdminCall&);
  void ask_for_producer(RaftGroupId group);
  [[nodiscard]] std::vector<std::byte> build_batch();
  void send_batch(const catalog::PartitionAssignment& partition);
  // Handles the outcome of this core's batch. If it was stored, removes its entries from the audit queue.
  void sent(Outcome outcome);

  void committed(Storing& storing, Errc code);
  void respond(const peer::RpcCaller& caller, Outcome outcome);

  CoreContext& context_;
  peer::Rpc& rpc_;
  // State for sending this core's entries.
  bool under_way_ = false;  // True while a batch, a producer id or the creation of the topic is in flight.
  Nanos next_at_ = 0;
  std::int64_t producer_ = -1;
  std::int32_t sequence_ = 0;
  // The number of audit entries in the last batch. They are the oldest entries of the audit queue.
  std::size_t batched_entries_ = 0;
  // State for storing batches in this core's Raft groups.
  std::vector<std::unique_ptr<Storing>> storing_;
};

}  // namespace esc::broker
