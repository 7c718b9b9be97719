// Whether this release can read what another one has written. What it cannot is never skipped: the node stops
// with the sentence made here, at once and at each start, until the newer release runs.
#pragma once

#include <string>

#include "esc/base/feature_level.h"
#include "esc/base/ids.h"
#include "esc/logfmt/entry.h"

namespace esc::replica {

// `level_max`: what this node can do.
[[nodiscard]] bool readable(const logfmt::EntryView& entry, FeatureLevel level_max);
// Why not.
[[nodiscard]] std::string rejection_of(const logfmt::EntryView& entry, RaftGroupId group,
                                       FeatureLevel level_max);
// `what` has a level that this node cannot do.
[[nodiscard]] std::string rejection_of_level(const std::string& what, FeatureLevel level,
                                             FeatureLevel level_max);

}  // namespace esc::replica
