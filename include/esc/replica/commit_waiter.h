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
  Index index;  // the last expected entry, or 0 if there is none yet
  Term term;    // term of the first expected entry; a later term may reuse the indexes for other entries
  void (*done)(CommitWaiter&, Errc) = nullptr;
  void* context = nullptr;
};

}  // namespace esc::replica
