// Tracks the callers that wait for a commit or for leadership confirmation (ReadIndex).
//
// Threading: the Raft group's CPU core. Memory: the lists are intrusive and do not allocate.
#pragma once

#include <cstdint>

#include "esc/raft/effects.h"
#include "esc/replica/commit_waiter.h"

namespace esc::replica {

struct RaftGroupState;

class Waiters {
 public:
  explicit Waiters(RaftGroupState& group) : group_(group) {}

  // See RaftGroup::wait_committed().
  void wait_committed(CommitWaiter& waiter);
  void committed(Index index);
  // See RaftGroup::confirm_leadership().
  void confirm_leadership(CommitWaiter& waiter);
  void respond(const raft::ReadResult& answer);
  // Completes all waiters with `code`.
  void fail(Errc code);

 private:
  void ask();

  RaftGroupState& group_;
  IntrusiveList<CommitWaiter> commits_;
  // The waiters of the ReadIndex request in flight, and those queued for the next request.
  IntrusiveList<CommitWaiter> reads_asked_;
  IntrusiveList<CommitWaiter> reads_waiting_;
  std::uint64_t request_ = 0;
};

}  // namespace esc::replica
