// AlterNodes (key 20003), version 0, is a private API with which `esctl node` changes the cluster membership.
// The controller responds when the change is committed and visible on all its cores. The Raft groups are then
// reconfigured in the background.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct AlterNodesRequest {
  static constexpr ApiKey kApi = ApiKey::alter_nodes;
  static constexpr bool kIsRequest = true;
  static constexpr std::int8_t kAdd = 1;
  static constexpr std::int8_t kRemove = 2;

  std::int8_t action = kAdd;
  std::int32_t node_id = 0;
  String host{};  // address for clients; this and the following fields are used only to add a node
  std::int32_t port = 0;
  String peer_host{};
  std::int32_t peer_port = 0;
  String rack{};
  bool reduces_replicas = false;  // confirms a removal that leaves fewer nodes than the replication factor

  static void describe(auto& field, auto& self) {
    field("action", self.action);
    field("node_id", self.node_id);
    field("host", self.host);
    field("port", self.port);
    field("peer_host", self.peer_host);
    field("peer_port", self.peer_port);
    field("rack", self.rack);
  }
  static void describe_tagged(auto& field, auto& self) {
    field(0, "reduces_replicas", self.reduces_replicas, {.since = 0});
  }
};

using AlterNodesResponse = ChangeResponse<ApiKey::alter_nodes>;

}  // namespace esc::wire
