// DescribeNodes (key 20002), version 0, is a private API for esctl. It lists all cluster nodes that the
// responding node knows, including unreachable ones, which Metadata omits.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

using DescribeNodesRequest = EmptyRequest<ApiKey::describe_nodes>;

struct DescribeNodesResponse {
  static constexpr ApiKey kApi = ApiKey::describe_nodes;
  static constexpr bool kIsRequest = false;

  struct Node {
    std::int32_t node_id = 0;
    String host{};  // address for clients
    std::int32_t port = 0;
    String peer_host{};  // address for other nodes; empty for a standalone node
    std::int32_t peer_port = 0;
    String rack{};
    bool gone = false;  // True if the responding node has had no connection to the listed node for some time.
    bool leaving = false;  // the node is being decommissioned

    static void describe(auto& field, auto& self) {
      field("node_id", self.node_id);
      field("host", self.host);
      field("port", self.port);
      field("peer_host", self.peer_host);
      field("peer_port", self.peer_port);
      field("rack", self.rack);
      field("gone", self.gone);
      field("leaving", self.leaving);
    }
  };

  ErrorCode error_code = ErrorCode::none;
  std::int32_t node_id = 0;  // the responding node
  // True if the node list comes from the cluster metadata, which Raft group 0 stores. False if the list comes
  // from the configuration file.
  bool recorded = false;
  Array<Node> nodes{};  // ascending by id

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("node_id", self.node_id);
    field("recorded", self.recorded);
    field("nodes", self.nodes);
  }
};

}  // namespace esc::wire
