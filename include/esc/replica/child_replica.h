// Creates the files of a replica that results from a split (docs/decisions/0069-raft-group-splits.md).
//
// The child must start at most once with the parent's incarnation, or it would forget its votes. It therefore
// starts only from the file <data>/group-<g>.awaited (absent_replica.h), and removing that file completes it.
//
// Threading: any thread. The function blocks, and can be repeated after a failure or a crash.
#pragma once

#include "esc/io/env.h"
#include "esc/replica/raft_group_options.h"

namespace esc::replica {

// What the parent's replica contributes to the child's.
struct ChildOrigin {
  RaftGroupId child{};
  raft::Incarnation incarnation{};
  bool has_data = false;  // the parent's checkpoint has the child's state, and its directory has the files
};

// Writes the child's checkpoint and incarnation, and moves its partitions. It must follow create_replica().
[[nodiscard]] Status create_child(io::Files& files, const RaftGroupOptions& parent,
                                  const RaftGroupOptions& child, const ChildOrigin& origin);

// Deletes the files that create_child() would move. Use it if the child is no longer awaited.
[[nodiscard]] Status discard_child(io::Files& files, const RaftGroupOptions& parent,
                                   const ChildOrigin& origin);

}  // namespace esc::replica
