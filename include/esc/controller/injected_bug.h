// Deliberate bugs that the simulator injects into the controller (esc/base/bug_injection.h).
#pragma once

#include <cstdint>

namespace esc::controller {

enum class InjectedBug : std::uint8_t {
  none,
  nodes_changed_early,    // acknowledges a membership change before it is committed
  level_raised_early,     // raises the feature level without checking node support
  last_change_forgotten,  // a deposed controller assumes that its last change failed
  revoked_early,          // acknowledges a revocation before it takes effect on all nodes
  half_a_change,          // loses some of the ACLs that one request creates
  node_removed_early,     // removes a node from the list while moved Raft groups still have it
  lease_unconfirmed,      // lets any node grant a lease, not only the confirmed leader
  fence_not_awaited,      // acknowledges a change before the affected Raft groups have confirmed it
  name_reused_early,      // creates a topic before the deletion of its predecessor is confirmed
};

}  // namespace esc::controller
