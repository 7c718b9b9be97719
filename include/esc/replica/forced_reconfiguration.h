// Forced reconfiguration recovers a cluster in which a majority of the members have permanently lost their
// data (docs/decisions/0024). The operator stops a surviving node and requests the reconfiguration. At the
// next start, that node becomes the only member of the Raft group. An entry is lost if it had not been
// replicated to that node.
//
// Threading: the functions block and are meant for offline tools. Errors: invalid_argument if the replica is
// not a voter, corruption if its data is damaged, or an I/O error. Messages include the paths. A failed call
// changes nothing.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/io/disk.h"
#include "esc/wal/log.h"

namespace esc::replica {

// Returns true if a forced reconfiguration lies between two terms of a Raft group.
[[nodiscard]] bool was_forced_between(Term earlier, Term later);

struct ReplicaLocation {
  std::string data_directory;  // the Raft group's directory
  wal::Options wal;            // the WAL options that the node uses (directory and identity)
  bool came_later = false;     // the Raft group was added after cluster bootstrap and may never have started
  // The next two fields apply to a Raft group that has been moved.
  Term settled_term{};        // the term of its settled members, which the new history must exceed
  bool starts_empty = false;  // the operator wants an empty replica to begin a new history
};

struct ReconfigurationReport {
  Index last_index;  // the last index that recovery will find in the Raft log
  Term last_term;
  Index commit;         // the highest index known to be committed; the actual one may be higher
  std::string voters;   // the last voters known to this node, formatted as "1, 2, 3"
  bool wanted = false;  // forced reconfiguration was already requested
  // True if the replica is empty, and its Raft group was added after bootstrap or is to start empty.
  bool blank = false;
  bool awaited = false;  // the replica is blank, because an unfinished split has yet to create it
};

// Reports the state of the replica without changing it. To find the most up-to-date surviving replica,
// compare `last_term` first and then `last_index`.
[[nodiscard]] Result<ReconfigurationReport> inspect_reconfiguration(io::Files& files,
                                                                    const ReplicaLocation& place);

// Durably requests forced reconfiguration at the next start. The call is idempotent.
[[nodiscard]] Status request_reconfiguration(io::Files& files, const ReplicaLocation& place);

// The stored catalog of a replica of Raft group 0. The last commands may be uncommitted.
struct StoredCatalog {
  std::vector<std::byte> state;  // empty if there is no checkpoint
  std::map<Index, std::vector<std::byte>> commands;
};
[[nodiscard]] Result<StoredCatalog> read_stored_catalog(io::Files& files, const ReplicaLocation& place);

// Returns true if the next start will perform a forced reconfiguration.
[[nodiscard]] bool reconfiguration_is_requested(io::Files& files, const std::string& data_directory);

}  // namespace esc::replica
