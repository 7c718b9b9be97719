// Error handling for failed reads of a partition's segment files.
#pragma once

#include "esc/broker/core_context.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

// Returns the error for an offset outside the log. Only the leader says that the offset is out of range,
// because the consumer then resets its position.
[[nodiscard]] inline wire::ErrorCode out_of_range(const replica::RaftGroup& group) {
  return group.leading() ? wire::ErrorCode::offset_out_of_range : wire::ErrorCode::not_leader_or_follower;
}

// Converts the store error `code` into the error for the client. Returns OFFSET_OUT_OF_RANGE (1) if the data
// was deleted before it could be read. Otherwise logs the error and returns KAFKA_STORAGE_ERROR (56).
// Corruption is also reported to the Raft group, which then resynchronizes the replica from its peers.
//
// Call this function on the Raft group's core. The call is safe even if the partition has been deleted.
[[nodiscard]] wire::ErrorCode failed_read(CoreContext& context, replica::RaftGroup& group,
                                          PartitionId partition, Errc code);

}  // namespace esc::broker
