// Creates the files of an empty replica, so that RaftGroup::open_new() does not have to wait for the disk.
//
// Threading: any thread. The functions block.
#pragma once

#include <memory>

#include "esc/io/env.h"
#include "esc/replica/raft_group_options.h"
#include "esc/wal/log.h"

namespace esc::replica {

// Creates the directories and the WAL. `disk` and `clock` belong to the core that will own the replica. The
// call can be repeated after a failure or a crash. It fails with already_exists if the replica has been in
// use before, in which case only RaftGroup::open() may open it.
[[nodiscard]] Result<std::unique_ptr<wal::Log>> create_replica(io::Files& files, io::Disk& disk,
                                                               io::Clock& clock,
                                                               const RaftGroupOptions& options);

// Writes the incarnation file after create_replica(). From then on, the replica counts as in use.
[[nodiscard]] Status create_incarnation(io::Files& files, Prng& prng, const RaftGroupOptions& options,
                                        bool may_bootstrap);

}  // namespace esc::replica
