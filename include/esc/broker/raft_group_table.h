// One core's knowledge of where each Raft group of the cluster runs. It includes the Raft groups of other
// cores, and those of which this node has no replica.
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

struct LeaderView {
  NodeId leader;  // 0 if unknown; names this node only after it is ready to assign offsets
  Term term;
  NodeId last_leader;  // the most recent known leader; 0 if there was none since startup
  NodeId previous_leader;
  Nanos elected_at = 0;  // when this node learned that `last_leader` was elected
  Nanos lost_at = 0;     // when `leader` last changed from a node to unknown
};

struct RaftGroupView : LeaderView {
  // The nodes that have a replica, with the most preferred leader first.
  std::vector<NodeId> replicas;
  // The in-sync replicas that the leader last reported, sorted by id. The list is empty if there is no leader
  // or its report has not arrived yet.
  std::vector<NodeId> in_sync;
  std::optional<CoreId> core;  // the core of this node's replica, if there is one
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

  void set_leader(RaftGroupId id, const LeaderView& view) {
    static_cast<LeaderView&>(groups_[id.value()]) = view;
  }
  void set_replicas(RaftGroupId id, std::vector<NodeId> nodes) {
    groups_[id.value()].replicas = std::move(nodes);
  }
  void set_in_sync(RaftGroupId id, const std::vector<NodeId>& nodes) { groups_[id.value()].in_sync = nodes; }
  void set_core(RaftGroupId id, std::optional<CoreId> core) {
    if (std::exchange(groups_[id.value()].core, core) != core) ++cores_version_;
  }

 private:
  std::vector<RaftGroupView> groups_;  // indexed by Raft group id
  std::uint64_t cores_version_ = 0;
};

}  // namespace esc::broker
