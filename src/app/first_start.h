// Decides whether a node may start with a data directory that has no data.
#pragma once

#include "esc/app/config.h"
#include "esc/base/result.h"

namespace esc::app {

// Fails with the cause and the fix if there is evidence that the directory should have data.
[[nodiscard]] Status check_first_start(const Config& config);

// Returns true if this member of a cluster has had its data on another file system. It may resynchronize,
// but must not bootstrap a new cluster together with other nodes that have lost their disks.
[[nodiscard]] bool has_replaced_disk(const Config& config);

// Saves the evidence for later starts.
void record_disk(const Config& config, const std::string& cluster_id);

}  // namespace esc::app
