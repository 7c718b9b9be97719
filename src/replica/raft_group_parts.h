// The implementation of RaftGroup: its state and the components that operate on it. Only the coordinating
// components (applier, leadership, checkpointer, peers, recovery) have access to the whole struct.
//
//   proposals --> log --> applier --> segments, derived_state, waiters
//                  ^----- peers, leadership, membership, admission, snapshots, repair, splitter
//
// Threading: the Raft group's CPU core.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "applier.h"
#include "flight_events.h"
#include "follower_reads.h"
#include "leadership.h"
#include "log/checkpointer.h"
#include "members/admission.h"
#include "members/membership.h"
#include "members/peers.h"
#include "members/repair.h"
#include "mirroring.h"
#include "partitions/compactor.h"
#include "partitions/expiry.h"
#include "proposals.h"
#include "raft_group_state.h"
#include "snapshot/snapshot_source.h"
#include "snapshot/snapshots.h"
#include "split/splitter.h"
#include "timekeeper.h"
#include "waiters.h"

namespace esc::replica {

struct RaftGroupParts : private ReplicatedLog::Owner, RaftGroupState {
  RaftGroupParts(io::Env env, obs::LogSource logger, const RaftGroupOptions& options,
                 RaftGroupObserver& listener, RaftGroupOwner& owner);
  RaftGroupParts(const RaftGroupParts&) = delete;
  RaftGroupParts& operator=(const RaftGroupParts&) = delete;

  // Starts writing committed batches to segment files.
  std::uint32_t write_segments();
  // See RaftGroup::disk_full().
  [[nodiscard]] bool disk_full();
  // Sets `leading` and tells the state machines of a change.
  void set_leading(bool leads);
  void report_events();  // to the flight recorder

  Applier applier;
  Waiters waiters;
  Leadership leadership;
  Checkpointer checkpointer;
  Proposals proposals;
  Mirroring mirroring{*this, proposals};
  Expiry expiry;
  Compactor compactor;
  Splitter splitter;
  Snapshots snapshots;
  FollowerReads follower_reads;
  Timekeeper timekeeper;
  FlightEvents events;
  // These are null on a standalone node. `peers` and `source` are also null during recovery.
  std::unique_ptr<Membership> membership;
  std::unique_ptr<Admission> admission;
  std::unique_ptr<Repair> repair;
  std::unique_ptr<SnapshotSource> source;
  std::unique_ptr<Peers> peers;

 private:
  // See RaftGroupContext.
  void fail(const std::string& what);
  void report_damage(std::string_view what);
  void leave_damaged(const std::string& what);

  // ReplicatedLog::Owner callbacks, which handle the effects of raft::Core.
  void send(const raft::Message& message) override;
  void on_leadership(const raft::LeadershipChange& change) override { leadership.change(change); }
  void on_configuration(const raft::ConfigurationEntry& entry) override;
  void on_commit(Index index) override { applier.advance(index); }
  void on_transfer_ended(bool done) override { leadership.transfer_ended(done); }
  void on_peer_regressed(NodeId peer) override;
  void on_contradiction(const raft::Contradiction& contradiction) override;
  void on_snapshot_wanted(const raft::SnapshotRequest& request) override { snapshots.begin(request); }
  void on_read_response(const raft::ReadResult& answer) override { waiters.respond(answer); }
  [[nodiscard]] Index applied_through() const override { return commit; }
  [[nodiscard]] std::uint64_t pinned_frame() const override;
};

}  // namespace esc::replica
