// Monitors the Raft groups of one core for in-sync replicas, replication lag and stalled WAL writes.
// Metadata, metrics, health pages and `esctl` all use these results.
//
// The leader computes the in-sync set, which the other nodes learn from its node report. The set is unknown
// while there is no leader. Changes are published to every core, so Metadata needs no cross-core calls.
//
// Threading: one core. Memory: a few node ids per Raft group.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "disk_watch.h"
#include "esc/broker/core_context.h"
#include "follower_lag.h"

namespace esc::broker {

class ReplicaWatch {
 public:
  static constexpr Nanos kInterval = 100 * kMillisecond;

  explicit ReplicaWatch(CoreContext& context)
      : context_(context), groups_(context.options().groups_capacity()) {}
  // Returns true if an in-sync set has changed.
  bool do_work(Nanos now);
  [[nodiscard]] const std::vector<NodeId>& in_sync(RaftGroupId group) const {
    return groups_[group.value()].told;
  }
  // Resets the state of a replica that is closed.
  void forget(RaftGroupId group);
  // Returns the time since the member was last caught up. A follower knows this only for itself and returns
  // nullopt for other members.
  [[nodiscard]] std::optional<Nanos> behind(RaftGroupId group, NodeId member, Nanos now) const;
  // Returns true if the Raft group's WAL writes are stalled.
  [[nodiscard]] bool disk_hangs(RaftGroupId group) const { return groups_[group.value()].disk.hangs(); }

 private:
  struct Watched {
    std::vector<NodeId> told;            // last published in-sync set, ascending; empty if unknown
    std::map<NodeId, FollowerLag> lags;  // by member
    DiskWatch disk;
  };

  [[nodiscard]] bool look(const replica::RaftGroup& group, Watched& watched, Nanos now);
  void measure(const replica::RaftGroup& group, Watched& watched, Nanos now) const;

  CoreContext& context_;
  std::vector<Watched> groups_;
  std::vector<NodeId> seen_;  // reused scratch space
  Nanos next_ = 0;
};

}  // namespace esc::broker
