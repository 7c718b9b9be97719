// The partitions that the members of a consumer group have, under either group protocol.
#pragma once

#include "esc/coord/state.h"
#include "esc/coord/topics.h"

namespace esc::coord {

// Includes partitions that a member has yet to revoke. During a classic rebalance the result is that of the
// last completed generation. Groups that are not consumer groups, such as those of Kafka Connect, have none.
[[nodiscard]] Partitions assigned_partitions(const StoredGroup& group, const Topics& topics);

}  // namespace esc::coord
