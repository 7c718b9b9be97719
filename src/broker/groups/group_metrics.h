// Publishes the statistics of this core's Raft groups and consumer groups as metrics once a second.
// LagMetrics publishes consumer lag.
//
// Threading: the broker's core.
#pragma once

#include <array>
#include <map>

#include "esc/broker/core_context.h"
#include "esc/coord/requests.h"
#include "lag_metrics.h"

namespace esc::broker {

class Coordinators;
class ReplicaWatch;

class GroupMetrics {
 public:
  // `room` supplies the read buffers for measuring consumer lag (see LagSurvey).
  GroupMetrics(CoreContext& context, peer::Rpc& rpc, Coordinators& coordinators, const ReplicaWatch& replicas,
               BufferPool& room, obs::Scope& scope);
  // Updates the metrics when they are due.
  void do_work(Nanos now);
  // Stops exporting the gauges of a replica that is destroyed.
  void forget(RaftGroupId id);

 private:
  // Exports a sum over all partitions as a counter. The sum drops when a partition or a replica is deleted,
  // but a counter must never decrease, so only increases of the sum are added.
  struct Followed {
    obs::Counter& counter;
    std::uint64_t sum = 0;
    void follow(std::uint64_t now) {
      if (now > sum) counter.add(now - sum);
      sum = now;
    }
  };
  struct Compaction {
    explicit Compaction(obs::Scope& scope);
    void follow(const replica::CompactionStats& stats);
    Followed passes, segments, bytes_before, bytes_after, records_removed, nanos;
  };
  struct EventIds {
    explicit EventIds(obs::Scope& scope);
    void follow(const replica::EventIdStats& stats);
    obs::Gauge& ids;
    obs::Gauge& memory_bytes;
    Followed expired, file_reads;
  };
  // This node's metrics for one Raft group.
  struct RaftGroup {
    RaftGroup(obs::Scope& scope, RaftGroupId id);
    void show(const replica::RaftGroup& group);
    // Publishes the replication lag of the Raft group's members. A leader knows the lag of every member, and
    // a follower knows only its own.
    void show_lags(CoreContext& context, const ReplicaWatch& replicas, obs::Scope& scope,
                   const replica::RaftGroup& group);
    obs::Gauge& leader;
    obs::Gauge& term;
    obs::Gauge& commit_index;
    obs::Gauge& wal_bytes;
    obs::Gauge& disk_full;
    obs::Gauge& disk_hangs;
    Followed damage_found;
    Followed appends_dropped;
    Followed clock_differences;
    std::map<NodeId, obs::Gauge*> behind;  // by member
  };

  void count_consumer_groups();
  void count_raft_groups();

  CoreContext& context_;
  Coordinators& coordinators_;
  const ReplicaWatch& replicas_;
  obs::Scope& scope_;
  // The number of consumer groups in each phase (state). An element is null if that phase has no metric.
  std::array<obs::Gauge*, coord::kPhases> groups_{};
  obs::Gauge& members_;
  Followed rebalances_, members_expired_, commits_, offsets_committed_;
  Compaction compaction_;
  EventIds event_ids_;
  std::map<RaftGroupId, RaftGroup> raft_groups_;
  LagMetrics lag_;
  Nanos next_ = 0;
};

}  // namespace esc::broker
