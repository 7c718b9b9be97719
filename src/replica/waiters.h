// Who waits for the commit of entries, and who for proof that this node still leads. Private to the group.
//
// Threading: the group's core. Memory: none, the waiters are linked.
#pragma once

#include <cstdint>

#include "esc/raft/effects.h"
#include "esc/replica/commit_waiter.h"

namespace esc::replica {

struct RaftGroupState;

class Waiters {
 public:
  explicit Waiters(RaftGroupState& group) : group_(group) {}

  // See Group::wait_committed.
  void wait_committed(CommitWaiter& waiter);
  void committed(Index index);
  // See Group::confirm_leadership.
  void confirm_leadership(CommitWaiter& waiter);
  void respond(const raft::ReadResult& answer);
  // All of them.
  void fail(Errc code);

 private:
  void ask();

  RaftGroupState& group_;
  IntrusiveList<CommitWaiter> commits_;
  // Reads: those the core was asked for, as one request, and those that come with the next one.
  IntrusiveList<CommitWaiter> reads_asked_;
  IntrusiveList<CommitWaiter> reads_waiting_;
  std::uint64_t request_ = 0;
};

}  // namespace esc::replica
