// Leader hints in Produce and Fetch responses (KIP-951). They name a partition's leader when the client has
// sent its request to another node.
#pragma once

#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct LeaderIdAndEpoch {
  std::int32_t leader_id = -1;
  std::int32_t leader_epoch = -1;

  friend bool operator==(const LeaderIdAndEpoch&, const LeaderIdAndEpoch&) = default;
  static void describe(auto& field, auto& self) {
    field("leader_id", self.leader_id);
    field("leader_epoch", self.leader_epoch);
  }
};

struct NodeEndpoint {
  std::int32_t node_id = 0;
  String host{};
  std::int32_t port = 0;
  NullableString rack{};

  static void describe(auto& field, auto& self) {
    field("node_id", self.node_id);
    field("host", self.host);
    field("port", self.port);
    field("rack", self.rack, {.nullable_since = 0});
  }
};

}  // namespace esc::wire
