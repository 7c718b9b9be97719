// Quarantines a damaged replica by renaming its directories. Nothing is deleted, and none of the data is used
// again (docs/decisions/0020).
//
// There are two steps for crash safety. First, a durable marker file records the cause. Then the next
// RaftGroup::open() renames the directories and starts an empty replica.
//
//   <data>/group-<g>/damaged            the marker, which contains the error message
//   <data>/group-<g>.damaged-<n>        the quarantined data, including the marker
//   <wal>/group-<g>/wal.damaged-<n>     the quarantined WAL, if it is stored separately
//
// The functions block. Error messages include the paths.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "esc/base/result.h"
#include "esc/io/disk.h"
#include "esc/replica/absent_replica.h"

namespace esc::replica {

inline constexpr std::string_view kDamageMark = "damaged";

[[nodiscard]] Status mark_damaged(io::Files& files, const std::string& data_directory,
                                  const std::string& cause);

struct Quarantine {
  std::string cause;  // the contents of the marker
  std::string data;   // `data` and `wal` are the paths of the directories after renaming
  std::string wal;
};

// Quarantines the directories if the marker exists. Returns nullopt otherwise.
[[nodiscard]] Result<std::optional<Quarantine>> quarantine_if_marked(io::Files& files,
                                                                     const std::string& data_directory,
                                                                     const std::string& wal_directory);

}  // namespace esc::replica
