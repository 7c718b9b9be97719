// The callback interfaces of a RaftGroup.
//
// Threading: callbacks run on the Raft group's CPU core, from do_work() and from the functions that propose
// entries.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/feature_level.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/state_records.h"
#include "esc/base/units.h"
#include "esc/peer/links.h"
#include "esc/replica/partition.h"

namespace esc::replica {

// Receives committed commands and state changes on behalf of the layer above (the broker).
class RaftGroupObserver {
 public:
  virtual ~RaftGroupObserver() = default;
  // Applies a committed `metadata` command, which only Raft group 0 has. Called in log order, also during
  // replay. An error means that this release does not support the command. The replica then fails instead of
  // skipping it.
  [[nodiscard]] virtual Status on_metadata(RaftGroupId group, Index index, ByteView command) = 0;
  // Applies a committed `coordinator` command of any Raft group. `timestamp` is the time at which the leader
  // appended it. Errors are handled as for on_metadata().
  [[nodiscard]] virtual Status on_coordinator(RaftGroupId, Index, WallMs /*timestamp*/,
                                              ByteView /*command*/) {
    return {};
  }
  // Like on_coordinator(), for a `transactional_id` command.
  [[nodiscard]] virtual Status on_transactional_id(RaftGroupId, Index, WallMs /*timestamp*/,
                                                   ByteView /*command*/) {
    return {};
  }
  // Called when a committed entry ends the producer's transaction in this Raft group.
  virtual void on_branch_ended(RaftGroupId, Index, WallMs /*timestamp*/, std::int64_t /*producer*/,
                               txn::Verdict) {}
  // save_metadata() serializes, for a checkpoint, the state that the observer has built from the callbacks
  // above. load_metadata() restores that state.
  virtual void save_metadata(RaftGroupId group, std::vector<std::byte>& out) = 0;
  [[nodiscard]] virtual Status load_metadata(RaftGroupId group, ByteView state) = 0;
  // Starts writing the observer's state to `out`. Writes the whole state if `everything` is true, and
  // otherwise only the changes since the last call. The Raft group then calls save_some_metadata()
  // repeatedly, which returns true when the state has been written. At feature level 4 and above, these two
  // functions are used instead of save_metadata().
  virtual void begin_saving_metadata(RaftGroupId, StateRecords& /*out*/, bool /*everything*/) {}
  [[nodiscard]] virtual bool save_some_metadata(RaftGroupId) { return true; }
  // Called when a partition is created, recovered or deleted.
  virtual void on_partition(RaftGroupId group, Partition& partition) = 0;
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
  // The value is nullopt if only the local clock is available.
  virtual void on_clocks(RaftGroupId, std::optional<WallMs>) {}
};

}  // namespace esc::replica
