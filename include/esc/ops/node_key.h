// The pre-shared TLS key with which a node connects to another node's Kafka or HTTP port.
#pragma once

namespace esc::tls {
class LinkKeys;
}

namespace esc::ops {

struct NodeKey {
  tls::LinkKeys* keys = nullptr;  // outlives the connection
  bool previous = false;          // selects the key from cluster.previous_secret
};

}  // namespace esc::ops
