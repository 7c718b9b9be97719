// Checks that the source's log still continues the copy. A partition needs the check before its first fetch
// from a leader, and after each reconnection.
#pragma once

#include <span>

#include "partition_copy.h"

namespace esc::mirror {

// A change that the leader of the local partition must commit.
struct PendingChange {
  PartitionCopy* partition = nullptr;
  wire::CopyRecordsRequest::Partition request{};
  std::int64_t end = 0;  // the end of the copy after the change
  WallMs newest_timestamp = -1;
};

// Passes or fails each partition, or returns a change for it. The change records a divergence, or skips the
// offsets that the source has deleted.
[[nodiscard]] Task<Result<std::vector<PendingChange>>> check_source(
    MirrorContext& context, Cluster& source, const std::string& address,
    std::span<PartitionCopy* const> partitions);

}  // namespace esc::mirror
