// Threading: called on the group's core, from within do_work() and the proposals.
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

// What a group tells the floor above.
class RaftGroupObserver {
 public:
  virtual ~RaftGroupObserver() = default;
  // A committed command of kind `metadata` (only group 0 carries them), in log order, also on replay. An
  // error says that this release does not know it: the group fails, nothing is skipped.
  [[nodiscard]] virtual Status on_metadata(RaftGroupId group, Index index, ByteView command) = 0;
  // A committed command of kind `coordinator`, of any group; `timestamp` is the leader's when it was
  // appended. Errors as above.
  [[nodiscard]] virtual Status on_coordinator(RaftGroupId, Index, WallMs /*timestamp*/,
                                              ByteView /*command*/) {
    return {};
  }
  // The same for a command of kind `transactional_id`.
  [[nodiscard]] virtual Status on_transactional_id(RaftGroupId, Index, WallMs /*timestamp*/,
                                                   ByteView /*command*/) {
    return {};
  }
  // A committed entry has ended the producer's transaction in this group.
  virtual void on_branch_ended(RaftGroupId, Index, WallMs /*timestamp*/, std::int64_t /*producer*/,
                               txn::Verdict) {}
  // The group's log has this level from here on; also on replay, and when its checkpoint says so.
  virtual void on_level(RaftGroupId, FeatureLevel) {}
  // Contents for, and from, the group's checkpoint: the state that the calls above have built.
  virtual void save_metadata(RaftGroupId group, std::vector<std::byte>& out) = 0;
  [[nodiscard]] virtual Status load_metadata(RaftGroupId group, ByteView state) = 0;
  // From level 4 on, in place of save_metadata(): writes the state of this moment as records, either all of
  // it or what changed since the last call. save_some_metadata() follows until it returns true.
  virtual void begin_saving_metadata(RaftGroupId, StateRecords& /*out*/, bool /*everything*/) {}
  [[nodiscard]] virtual bool save_some_metadata(RaftGroupId) { return true; }
  // A partition exists from now on (created, replayed, or loaded), or has been deleted.
  virtual void on_partition(RaftGroupId group, Partition& partition) = 0;
  // The group leads and has applied its term's no-op: it may assign offsets.
  virtual void on_leading(RaftGroupId group, Term term) = 0;
  // The node that leads the group as far as is known here has changed; 0: nobody known. This node itself may
  // be named before on_leading says that it may assign offsets.
  virtual void on_leader_changed(RaftGroupId group, NodeId leader, Term term) = 0;
  // A message of another node's floor above, see send_service().
  virtual void on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload) = 0;
};

// What a group tells the core that runs it, and so the node.
class RaftGroupOwner {
 public:
  virtual ~RaftGroupOwner() = default;
  // Unrecoverable: stop acknowledging, exit. `what` names cause and fix.
  virtual void on_failed(RaftGroupId group, const std::string& what) = 0;
  // The group's data here are damaged, and marked: it is over for this process, without on_failed. The one
  // that opens the group next puts them aside, and learns everything from the peers.
  virtual void on_damaged(RaftGroupId, const std::string& /*what*/) {}
  // This node is new here, and the cluster has another number of groups than RaftGroupOptions::groups. True:
  // the node begins again with as many.
  [[nodiscard]] virtual bool on_other_group_count(std::uint16_t /*groups*/) { return false; }
  // Where the clocks of the nodes that are heard stand, as their distance from the monotonic one; nothing:
  // there is only this node's. Every now and then.
  virtual void on_clocks(RaftGroupId, std::optional<WallMs>) {}
};

}  // namespace esc::replica
