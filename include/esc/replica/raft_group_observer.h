// The callback interfaces of a RaftGroup.
//
// Threading: callbacks run on the Raft group's CPU core, from do_work() and from the functions that propose
// entries.
#pragma once

#include <optional>
#include <string>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/peer/links.h"
#include "esc/replica/copy_claim.h"
#include "esc/replica/partition.h"
#include "esc/replica/state_machine.h"

namespace esc::replica {

// Connects a replica to the layer above (the broker).
class RaftGroupObserver {
 public:
  virtual ~RaftGroupObserver() = default;
  // Returns the state machines of the Raft group. The replica calls this once, before it recovers.
  [[nodiscard]] virtual ReplicatedState replicated_state(RaftGroupId) { return {}; }
  // Called when a partition is created, recovered or deleted.
  virtual void on_partition(RaftGroupId group, Partition& partition) = 0;
  // Reports that RaftGroup::catalog_fence() may have changed.
  virtual void on_catalog_fence() {}
  // Called when this node is the leader and has applied the no-op of its term, so it may assign offsets.
  virtual void on_leading(RaftGroupId group, Term term) = 0;
  // Called when the known leader changes. `leader` is 0 if none is known. If it is this node, the node must
  // still wait for on_leading() before it assigns offsets.
  virtual void on_leader_changed(RaftGroupId group, NodeId leader, Term term) = 0;
  // Delivers a message that another node sent with RaftGroup::send_service().
  virtual void on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload) = 0;
};

// Receives the notifications that concern the whole node.
class RaftGroupOwner {
 public:
  virtual ~RaftGroupOwner() = default;
  // Reports an unrecoverable error. The node must stop acknowledging writes and exit. `what` gives the cause
  // and the fix.
  virtual void on_failed(RaftGroupId group, const std::string& what) = 0;
  // Called instead of on_failed() when the replica has marked its data as damaged and stopped. The next
  // RaftGroup::open() quarantines the data, and the replica resynchronizes from its peers.
  virtual void on_damaged(RaftGroupId, const std::string& /*what*/) {}
  // Called on a new node if the cluster's number of Raft groups differs from RaftGroupOptions::groups.
  // Returns true if the node will restart with the cluster's number.
  [[nodiscard]] virtual bool on_other_group_count(std::uint16_t /*groups*/) { return false; }
  // Periodically reports the median wall clock of the connected nodes, as an offset from the monotonic clock.
  // A replica reports nothing until it knows its Raft group's time. It reports nullopt once if it becomes the
  // only node.
  virtual void on_clocks(RaftGroupId, std::optional<WallMs>) {}
  // Returns true if the copy may proceed, and false if another copy has the node's slot for that direction.
  [[nodiscard]] virtual bool claim_copy(const CopyClaim&) { return true; }
};

}  // namespace esc::replica
