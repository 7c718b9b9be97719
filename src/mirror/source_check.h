// Checks that the source's log still continues the copy. A partition needs the check before its first fetch
// from a leader, and after each reconnection.
#pragma once

#include <span>

#include "partition_copy.h"

namespace esc::mirror {

// The end of a copy, and the source's leader epoch there.
struct CopyEnd {
  Place place;
  std::int64_t end = 0;
  std::int32_t epoch = -1;
  // The results of compare_epochs().
  wire::ErrorCode code = wire::ErrorCode::none;
  bool is_lost = false;  // the source's log no longer has the copy's last batch
};
// Asks the source's leader where each known epoch ends.
[[nodiscard]] Task<Status> compare_epochs(Cluster& source, const std::string& address,
                                          std::span<CopyEnd> copies);

// A change that the leader of the local partition must commit.
struct PendingChange {
  PartitionCopy* partition = nullptr;
  wire::CopyRecordsRequest::Partition request{};
  std::int64_t end = 0;  // the end of the copy after the change
  WallMs newest_timestamp = -1;
};

// Passes or fails each partition, or returns a change for it. The change records a divergence, confirms
// a reclaimed partition, or skips offsets.
[[nodiscard]] Task<Result<std::vector<PendingChange>>> check_source(
    MirrorContext& context, Cluster& source, const std::string& address,
    std::span<PartitionCopy* const> partitions);

}  // namespace esc::mirror
