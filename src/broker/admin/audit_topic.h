// Brings the lines of the audit into the topic __audit, which is made when it is first needed.
//
//   each core --AuditCall--> core of the partition's group --kServiceAudit--> its leader
//             <-------------                               <--kServiceAuditStored-- committed
//
// A core has one batch on its way, and sends it as an idempotent producer does: again until it is stored, and
// it stands there once. Meanwhile Audit keeps the lines that come, and counts those for which it has no room.
// No client waits for any of this.
//
// Threading: one core. Memory: a batch, and a few bytes for each that is being committed here.
#pragma once

#include <memory>
#include <vector>

#include "../produce/producer_ids.h"
#include "esc/broker/core_context.h"
#include "esc/replica/commit_waiter.h"

namespace esc::broker {

struct AuditCall : Call {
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
  // On the core of the call's group. Replied to when the batch is stored, or after some seconds without.
  void enqueue(AuditCall& call);
  void on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload);

 private:
  // A batch in the log of a group that this node leads.
  struct Storing : replica::CommitWaiter {
    AuditTopic* topic = nullptr;
    RaftGroupId group;
    NodeId from;
    std::uint64_t tag = 0;
  };

  void send_next(Nanos now);
  void create_topic();
  void ask_for_producer(RaftGroupId group);
  void build_batch();
  void sent(AuditCall::Outcome outcome);

  void ask_leader(AuditCall& call, Nanos now);
  void store(RaftGroupId group, NodeId from, std::uint64_t tag, ByteView payload);
  void committed(Storing& storing, Errc code);
  void respond(RaftGroupId group, NodeId to, std::uint64_t tag, AuditCall::Outcome outcome);
  void heard(std::uint64_t tag, AuditCall::Outcome outcome);

  CoreContext& context_;
  // This core's lines.
  AuditCall call_;
  ProducerIdCall producer_call_;
  bool under_way_ = false;  // one of the calls, or the order to make the topic
  Nanos next_at_ = 0;
  std::int64_t producer_ = -1;
  std::int32_t sequence_ = 0;
  std::vector<std::byte> batch_;
  std::size_t compressed_ = 0;  // so many lines are in the batch, from the oldest on
  // The groups of this core.
  IntrusiveList<Call> waiting_;
  std::uint64_t last_tag_;
  std::vector<std::unique_ptr<Storing>> storing_;
};

}  // namespace esc::broker
