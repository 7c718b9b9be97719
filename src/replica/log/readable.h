// Detects Raft log entries that require a newer release. The node never skips such an entry. It stops with
// the message built here, and does so at every start until it is upgraded.
#pragma once

#include <string>

#include "esc/base/feature_level.h"
#include "esc/base/ids.h"
#include "esc/logfmt/entry.h"

namespace esc::replica {

// Returns true if a node that supports feature levels up to `level_max` can read the entry.
[[nodiscard]] bool readable(const logfmt::EntryView& entry, FeatureLevel level_max);
// Returns the error message for an unreadable entry.
[[nodiscard]] std::string rejection_of(const logfmt::EntryView& entry, RaftGroupId group,
                                       FeatureLevel level_max);
// Returns the error message for data whose feature level exceeds `level_max`. `what` names the data in the
// message.
[[nodiscard]] std::string rejection_of_level(const std::string& what, FeatureLevel level,
                                             FeatureLevel level_max);

}  // namespace esc::replica
