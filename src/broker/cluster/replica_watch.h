// Monitors the Raft groups of one core for in-sync replicas, replication lag and stalled WAL writes.
// Metadata, metrics, health pages and `esctl` all use these results.
//
// The leader computes the in-sync set, which the other nodes learn from its node report. Below feature level
// 4, the leader sends the set to its followers instead. The set is unknown while there is no leader. Changes
// are published to every core, so Metadata needs no cross-core calls.
//
// Threading: one core. Memory: a few node ids per Raft group.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "disk_watch.h"
#include "esc/broker/core_context.h"
#include "esc/peer/rpc.h"
#include "follower_lag.h"
#include "in_sync_message.h"

namespace esc::broker {

class ReplicaWatch {
 public:
  static constexpr Nanos kInterval = 100 * kMillisecond;
  // How often the leader resends an unchanged in-sync set. A follower may have missed the previous report
  // because of a reconnect or a dropped message.
  static constexpr Nanos kReportAgain = 500 * kMillisecond;

  ReplicaWatch(CoreContext& context, peer::Rpc& rpc)
      : context_(context), rpc_(rpc), groups_(context.options().groups_capacity()) {}
  // Returns true if an in-sync set has changed.
  bool do_work(Nanos now);
  [[nodiscard]] const std::vector<NodeId>& in_sync(RaftGroupId group) const {
    return groups_[group.value()].told;
  }
  void on_in_sync(RaftGroupId group, NodeId from, std::uint64_t term, ByteView payload) {
    groups_[group.value()].heard.take(from, term, payload);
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
    std::vector<NodeId> told;  // last published in-sync set, ascending; empty if unknown
    ReportedInSync heard;
    Nanos report_again = 0;
    std::map<NodeId, FollowerLag> lags;  // by member
    DiskWatch disk;
  };

  [[nodiscard]] bool look(const replica::RaftGroup& group, Watched& watched, Nanos now);
  void measure(const replica::RaftGroup& group, Watched& watched, Nanos now) const;
  void notify_members(const replica::RaftGroup& group);

  CoreContext& context_;
  peer::Rpc& rpc_;
  std::vector<Watched> groups_;
  std::vector<NodeId> seen_;        // reused scratch space
  std::vector<std::byte> payload_;  // reused scratch space
  Nanos next_ = 0;
};

}  // namespace esc::broker
