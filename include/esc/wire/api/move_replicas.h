// MoveReplicas (key 20010), version 0, is a private API with which `esctl cluster move` changes the nodes of
// a Raft group. Any node accepts it and responds when the new placement is committed. The replicas move
// afterward.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct MoveReplicasRequest {
  static constexpr ApiKey kApi = ApiKey::move_replicas;
  static constexpr bool kIsRequest = true;

  std::int32_t raft_group = 0;
  Array<std::int32_t> nodes{};  // the preferred leader first; empty selects every node of the cluster

  static void describe(auto& field, auto& self) {
    field("raft_group", self.raft_group);
    field("nodes", self.nodes);
  }
};

using MoveReplicasResponse = ChangeResponse<ApiKey::move_replicas>;

}  // namespace esc::wire
