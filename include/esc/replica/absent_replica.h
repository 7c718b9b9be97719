// Deletes the files of a replica whose Raft group has moved away, and creates them again if it moves back.
//
// The empty file <data>/group-<g>.absent states that the node has no replica. While it exists, anything in
// the Raft group's data and WAL directories is left over from an interrupted step. Both directories thus
// appear and disappear together, even if they are on different devices.
//
// The file <data>/group-<g>.awaited means the same, and also that the node has never had a replica. Only then
// may a split create one (child_replica.h).
//
// Threading: any thread. The functions block, and can be repeated after a failure or a crash.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "esc/io/env.h"
#include "esc/replica/raft_group_options.h"
#include "esc/wal/log.h"

namespace esc::replica {

// `data_directory` is that of the replica.
[[nodiscard]] Result<bool> is_absent(io::Files& files, const std::string& data_directory);
[[nodiscard]] Result<bool> is_awaited(io::Files& files, const std::string& data_directory);

// Marks a Raft group that is new to the node as awaited. Fails with already_exists if there is a replica.
[[nodiscard]] Status begin_awaiting(io::Files& files, const std::string& data_directory);
// Makes the files in the directories count as the replica.
[[nodiscard]] Status end_awaiting(io::Files& files, const std::string& data_directory);

// Removes a directory and its contents, if it exists. Fails with busy once `cancelled` returns true.
[[nodiscard]] Status remove_tree(io::Files& files, const std::string& directory,
                                 const std::function<bool()>& cancelled);
// Returns the number of quarantined copies of the replica, whether it is absent or not.
[[nodiscard]] Result<std::uint32_t> count_quarantined(io::Files& files, const std::string& data_directory);

// Moves the files of a closed replica to a quarantine directory. Call it before delete_replica().
[[nodiscard]] Status quarantine_replica(io::Files& files, const RaftGroupOptions& options,
                                        const std::string& cause);

// Marks a closed replica as absent and removes its files. Fails with busy once `cancelled` returns true.
[[nodiscard]] Status delete_replica(io::Files& files, const RaftGroupOptions& options,
                                    const std::function<bool()>& cancelled);

// Creates the files for RaftGroup::open_new() after delete_replica(). The replica never bootstraps its Raft
// group. `disk` and `clock` belong to the core that will own it.
[[nodiscard]] Result<std::unique_ptr<wal::Log>> recreate_replica(io::Files& files, io::Disk& disk,
                                                                 io::Clock& clock, Prng& prng,
                                                                 const RaftGroupOptions& options);

}  // namespace esc::replica
