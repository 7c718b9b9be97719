// Queues produce calls that cannot proceed immediately, on the core that owns their Raft groups. The batches
// of one connection are appended in arrival order.
//
// Threading: one core. Memory: intrusive lists, one map entry per held connection, and ExpectedBatches.
#pragma once

#include <unordered_map>

#include "expected_batches.h"
#include "produce_call.h"

namespace esc::broker {

class ProduceQueue {
 public:
  explicit ProduceQueue(CoreContext& context) : context_(context) {}

  // Appends the call's batches now, or queues the call until that is possible.
  void run(ProduceCall& call);
  // Delays the reply to a committed call until min.insync.replicas is met and any transaction coordinator has
  // responded.
  void await_replicas(ProduceCall& call) { replicating_.push_back(call); }
  std::uint32_t do_work();
  [[nodiscard]] ExpectedBatches& expected() { return expected_; }

 private:
  [[nodiscard]] bool go_on(ProduceCall& call);  // returns false if the Raft log's ring buffer is full
  std::uint32_t resume_held();
  std::uint32_t resume_blocked();
  std::uint32_t reply_replicated();

  CoreContext& context_;
  // Calls that wait for a partition to be created or for a transaction to end (see is_held()). The list has
  // at most one call per connection.
  IntrusiveList<ProduceCall> held_;
  // For each connection with a call in held_, the calls that arrived after that call.
  std::unordered_map<const Connection*, IntrusiveList<ProduceCall>> behind_;
  // Calls that wait for space in the Raft log's ring buffer. If a connection has calls both here and in
  // `held_`, the calls here arrived later.
  IntrusiveList<ProduceCall> blocked_;
  // Calls that were passed to await_replicas().
  IntrusiveList<ProduceCall> replicating_;
  ExpectedBatches expected_;
};

}  // namespace esc::broker
