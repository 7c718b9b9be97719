// Takes the replicas of one core through their splits (docs/decisions/0069-raft-group-splits.md). It sends
// each step to the ReplicaMoves of the child's core, one at a time, and repeats a step that has failed.
//
// Threading: the core. While busy() is true, the child's core uses the ChildCall.
#pragma once

#include "child_call.h"
#include "esc/shard/node.h"

namespace esc::shard {

class ReplicaSplits : private ChildCall {
 public:
  ReplicaSplits(Node& node, Shard& shard) : node_(node), shard_(shard) {}

  std::uint32_t do_work(Nanos now);
  [[nodiscard]] bool busy() const { return busy_; }

 private:
  std::uint32_t send(Step next, RaftGroupId from, const replica::ChildOrigin& to);
  static void on_child_core(ChildCall& call);
  static void on_reply(ChildCall& call);

  Node& node_;
  Shard& shard_;
  bool busy_ = false;
  Nanos retry_at_ = 0;
  RaftGroupId prepared_;  // the last child for which that step has succeeded
  RaftGroupId released_;  // likewise
};

}  // namespace esc::shard
