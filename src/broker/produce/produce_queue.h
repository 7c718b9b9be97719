// Produce calls that cannot go on at once, on the core of their groups. The batches of one connection are
// appended in the order in which they came.
//
// Threading: one core. Memory: the calls are linked; a node for each connection that is held; see
// ExpectedBatches.
#pragma once

#include <unordered_map>

#include "expected_batches.h"
#include "produce_call.h"

namespace esc::broker {

class ProduceQueue {
 public:
  explicit ProduceQueue(CoreContext& context) : context_(context) {}

  // Appends what the call brings, now or when it can.
  void run(ProduceCall& call);
  // Committed, but a topic asks for more replicas than a majority, or a coordinator has yet to answer.
  void await_replicas(ProduceCall& call) { replicating_.push_back(call); }
  std::uint32_t do_work();
  [[nodiscard]] ExpectedBatches& expected() { return expected_; }

 private:
  [[nodiscard]] bool go_on(ProduceCall& call);  // false: the ring is full
  std::uint32_t resume_held();
  std::uint32_t resume_blocked();
  std::uint32_t reply_replicated();

  CoreContext& context_;
  IntrusiveList<ProduceCall> held_;  // see is_held(); one of a connection, which is in the next one
  std::unordered_map<const Connection*, IntrusiveList<ProduceCall>> behind_;
  IntrusiveList<ProduceCall> blocked_;  // met a full ring; of one connection these are the younger ones
  IntrusiveList<ProduceCall> replicating_;
  ExpectedBatches expected_;
};

}  // namespace esc::broker
