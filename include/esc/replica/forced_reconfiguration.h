// A stopped node's data of a group, made the group's only member from the next start on: for when a majority
// of the members has lost its disks for good (docs/decisions/0024). What only the others had is given up.
//
// Threading: offline tools; blocking. Errors: invalid_argument when the data are not a voter's, corruption
// when they are damaged, else what reading and writing give; sentences with the paths. Nothing is changed
// then.
#pragma once

#include <string>

#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/io/disk.h"
#include "esc/wal/log.h"

namespace esc::replica {

struct ReplicaLocation {
  std::string data_directory;  // of the group
  wal::Options wal;            // directory and identity of its log, as the node opens it
  bool came_later = false;     // after the cluster's foundation: it may not have begun anywhere
};

struct ReconfigurationReport {
  Index last_index;  // of the log, as recovery will find it
  Term last_term;
  Index commit;         // known to be committed; more may be
  std::string voters;   // "1, 2, 3": who they were, as far as this node had heard
  bool wanted = false;  // asked for already
  bool blank = false;   // a group that came later, and has not begun here: there is no seat to take
};

// Changes nothing. Of two survivors the one with the higher last term, then index, has more.
[[nodiscard]] Result<ReconfigurationReport> inspect_reconfiguration(io::Files& files,
                                                                    const ReplicaLocation& place);

// Durable when it returns. The same again changes nothing more.
[[nodiscard]] Status request_reconfiguration(io::Files& files, const ReplicaLocation& place);

// Whether the next start is to take it.
[[nodiscard]] bool reconfiguration_is_requested(io::Files& files, const std::string& data_directory);

}  // namespace esc::replica
