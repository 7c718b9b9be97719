// The rules for beginning and finishing the split of a Raft group (docs/decisions/0069-raft-group-splits.md).
#pragma once

#include "esc/catalog/moves.h"

namespace esc::catalog {

// A replica applies no deletion while it writes the checkpoint of a split, so it must not run out of space.
inline constexpr std::uint64_t kSplitFreeBytesMin = 512 * kMiB;

// Returns the reason why other changes of the Raft groups must wait. Requires Catalog::split().
[[nodiscard]] std::string split_in_progress(const Split& split);

// Returns the command, or the reason why the parent cannot be split now.
[[nodiscard]] Result<command::BeginSplit> begin_split(const Catalog& catalog, const NodeOptions& options,
                                                      const ClusterReports& reports,
                                                      const SplitRaftGroup& request);

// Returns a command if the child's leader reports that the split may finish.
[[nodiscard]] std::optional<command::FinishSplit> finish_split(const Catalog& catalog,
                                                               const ClusterReports& reports);

}  // namespace esc::catalog
