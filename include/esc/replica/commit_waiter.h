#pragma once

#include "esc/base/ids.h"
#include "esc/base/intrusive_list.h"
#include "esc/base/result.h"

namespace esc::replica {

// A callback that runs when the entries registered with RaftGroup::expect() are committed. The caller owns
// the object and must keep it alive from RaftGroup::wait_committed() until `done` runs. `done` receives:
//   ok          The entries are committed.
//   not_leader  Leadership was lost after the first entry was appended. The outcome is unknown.
//   io_error    The replica has failed.
struct CommitWaiter : ListNode<CommitWaiter> {
  Index index;  // index of the last registered entry, or 0 if there is none yet
  // The term of the first registered entry. The index alone is not enough, because a leader of a later term
  // may store a different entry at the same index.
  Term term;
  void (*done)(CommitWaiter&, Errc) = nullptr;
  void* context = nullptr;
};

}  // namespace esc::replica
