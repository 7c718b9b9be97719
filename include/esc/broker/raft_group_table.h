// One core's knowledge of where each Raft group of the cluster runs. It includes the Raft groups of other
// cores, and those of which this node has no replica.
//
// A leader has two sources: the local replica, and the reports of the other nodes. The reports decide if the
// local replica is missing, or knows no leader and has a lower term or is not a member. The order of updates
// does not matter.
//
// Threading: one instance per core. Other cores send updates as calls.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::broker {

// What one source knows about the leader of a Raft group.
struct KnownLeader {
  NodeId leader{};  // 0 if unknown
  Term term{};
  std::vector<NodeId> in_sync{};
  bool omits_this_node = false;  // the leader reports members that do not include this node
  bool operator==(const KnownLeader&) const = default;
};

struct RaftGroupView {
  NodeId leader;  // 0 if unknown; names this node only after it is ready to assign offsets
  Term term;
  NodeId last_leader;  // the most recent known leader; 0 if there was none since startup
  NodeId previous_leader;
  Nanos elected_at = 0;  // when this node learned that `last_leader` was elected
  Nanos lost_at = 0;     // when `leader` last changed from a node to unknown
  // The nodes that have a replica, with the most preferred leader first.
  std::vector<NodeId> replicas;
  // The in-sync replicas that the leader last reported, sorted by id. The list is empty if there is no leader
  // or its report has not arrived yet.
  std::vector<NodeId> in_sync;
  std::optional<CoreId> core;  // the core that runs this node's replica whenever it has one
};

class RaftGroupTable {
 public:
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(groups_.size()); }
  void resize(std::uint32_t groups) { groups_.resize(groups); }

  [[nodiscard]] const RaftGroupView& operator[](RaftGroupId id) const { return groups_[id.value()]; }
  // Accepts any id, because the catalog may name a Raft group before this node knows it.
  [[nodiscard]] std::optional<CoreId> core(RaftGroupId id) const {
    return id.value() < size() ? groups_[id.value()].core : std::nullopt;
  }
  [[nodiscard]] NodeId leader(RaftGroupId id) const {
    return id.value() < size() ? groups_[id.value()].leader : NodeId(0);
  }
  // Returns true if this node has seen a leader of the Raft group since it started.
  [[nodiscard]] bool had_leader(RaftGroupId id) const { return groups_[id.value()].last_leader != NodeId(0); }
  // Returns a counter of changes to the cores.
  [[nodiscard]] std::uint64_t cores_version() const { return cores_version_; }

  [[nodiscard]] const KnownLeader& reported(RaftGroupId id) const { return groups_[id.value()].reported; }

  // These two store the knowledge of the local replica.
  void set_leader(RaftGroupId id, NodeId leader, Term term, Nanos now);
  void set_in_sync(RaftGroupId id, const std::vector<NodeId>& nodes);
  // Lets the reports decide until the next set_leader(), whatever the last term of the replica was.
  void close_replica(RaftGroupId id, Nanos now);
  void set_reported(RaftGroupId id, const KnownLeader& reported, Nanos now);
  void set_replicas(RaftGroupId id, std::vector<NodeId> nodes) {
    groups_[id.value()].replicas = std::move(nodes);
  }
  void set_core(RaftGroupId id, std::optional<CoreId> core) {
    if (std::exchange(groups_[id.value()].core, core) != core) ++cores_version_;
  }

 private:
  struct Entry : RaftGroupView {
    void choose_leader(Nanos now);
    void choose_in_sync();

    KnownLeader local;
    KnownLeader reported;
    bool is_closed = false;
  };

  std::vector<Entry> groups_;  // indexed by Raft group id
  std::uint64_t cores_version_ = 0;
};

}  // namespace esc::broker
