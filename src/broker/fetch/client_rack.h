// Routes the fetches of a consumer with a `client.rack` to a replica in that rack (KIP-392,
// docs/decisions/0065).
#pragma once

#include <span>
#include <string_view>

#include "esc/broker/core_context.h"
#include "esc/broker/request.h"

namespace esc::broker {

// The nodes in a consumer's rack.
struct ClientRack {
  bool in_use = false;  // the consumer and this node both have a rack, so a leader may have sent it here
  bool has_this_node = false;
  // If the rack lacks this node, these are its nodes that the client can connect to. The array is in the
  // request's memory.
  std::span<const NodeId> others;

  [[nodiscard]] static ClientRack of(const CoreContext& context, Request& request, std::string_view rack);
  // Returns the follower to which the leader should send the consumer, or 0 if there is none. Call it on the
  // Raft group's core.
  [[nodiscard]] NodeId follower_for(const replica::RaftGroup& group, PartitionId partition) const;
};

}  // namespace esc::broker
