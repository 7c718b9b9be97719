// A request from the core of a splitting replica to the core of its child. Only that core changes the child's
// files, so a split cannot collide with a move.
#pragma once

#include "esc/broker/call.h"
#include "esc/replica/child_replica.h"

namespace esc::shard {

struct ChildCall : broker::Call {
  enum class Step : std::uint8_t {
    prepare,  // create the WAL
    create,   // complete the replica and open it
    release,  // the parent will create no replica, so a move may
  };

  Step step = Step::prepare;
  RaftGroupId parent;
  replica::ChildOrigin child;
  bool campaigns = false;  // the parent's replica is the leader
  bool succeeded = false;  // the result
};

}  // namespace esc::shard
