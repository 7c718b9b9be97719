// Error handling for failed reads of a partition's segment files.
#pragma once

#include "esc/broker/core_context.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

// Logs the store error `code` and reports corruption to the Raft group, which then resynchronizes the replica
// from its peers. Returns OFFSET_OUT_OF_RANGE (1) if retention deleted the data first, and
// KAFKA_STORAGE_ERROR (56) otherwise. Call it on the Raft group's core. The partition may already be deleted.
[[nodiscard]] wire::ErrorCode failed_read(CoreContext& context, RaftGroupId group, PartitionId partition,
                                          Errc code);

}  // namespace esc::broker
