// Lists the partitions assigned to the members of a consumer group, under either group protocol.
#pragma once

#include "esc/coord/state.h"
#include "esc/coord/topics.h"

namespace esc::coord {

// Returns the assigned partitions, including those that a member has yet to revoke. During a classic
// rebalance the result is that of the last completed generation. The result is empty if the protocol type is
// not "consumer", as with Kafka Connect.
[[nodiscard]] Partitions assigned_partitions(const StoredGroup& group, const Topics& topics);

}  // namespace esc::coord
