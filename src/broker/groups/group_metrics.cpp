#include "group_metrics.h"

#include <utility>

#include "../cluster/replica_watch.h"
#include "coordinators.h"

namespace esc::broker {
namespace {

void add(replica::CompactionStats& all, const replica::CompactionStats& stats) {
  all.passes += stats.passes;
  all.segments += stats.segments;
  all.bytes_before += stats.bytes_before;
  all.bytes_after += stats.bytes_after;
  all.records_removed += stats.records_removed;
  all.nanos += stats.nanos;
}

void add(replica::EventIdStats& all, const replica::EventIdStats& stats) {
  all.ids += stats.ids;
  all.memory_bytes += stats.memory_bytes;
  all.expired += stats.expired;
  all.file_reads += stats.file_reads;
}

void set(obs::Gauge& gauge, std::uint64_t value) {
  gauge.set(static_cast<std::int64_t>(value));
}

// Consumer groups have the label "group".
obs::Labels label(RaftGroupId id) {
  return {{"raft_group", std::to_string(id.value())}};
}

}  // namespace

GroupMetrics::Compaction::Compaction(obs::Scope& scope)
    : passes{scope.counter("esc_compactions_total", "Completed partition compactions.")},
      segments{scope.counter("esc_compaction_segments_total", "Segments that compactions have replaced.")},
      bytes_before{
          scope.counter("esc_compaction_read_bytes_total", "Bytes of segments before their compaction.")},
      bytes_after{
          scope.counter("esc_compaction_written_bytes_total", "Bytes of segments after their compaction.")},
      records_removed{
          scope.counter("esc_compaction_removed_records_total", "Records that compactions have removed.")},
      nanos{scope.counter("esc_compaction_seconds_total", "Time that compactions took, pauses included.", {},
                          obs::Unit::nanoseconds_as_seconds)} {}

void GroupMetrics::Compaction::follow(const replica::CompactionStats& stats) {
  passes.follow(stats.passes);
  segments.follow(stats.segments);
  bytes_before.follow(stats.bytes_before);
  bytes_after.follow(stats.bytes_after);
  records_removed.follow(stats.records_removed);
  nanos.follow(stats.nanos);
}

GroupMetrics::EventIds::EventIds(obs::Scope& scope)
    : ids(scope.gauge("esc_dedup_window_ids",
                      "Event ids in the deduplication windows of all replicas on this node.")),
      memory_bytes(scope.gauge("esc_dedup_memory_bytes", "Memory used by deduplication windows.")),
      expired{scope.counter("esc_dedup_expired_ids_total", "Event ids that expired after dedup.window.ms.")},
      file_reads{scope.counter("esc_dedup_file_reads_total", "Blocks of event ids read from files.")} {}

void GroupMetrics::EventIds::follow(const replica::EventIdStats& stats) {
  set(ids, stats.ids);
  set(memory_bytes, stats.memory_bytes);
  expired.follow(stats.expired);
  file_reads.follow(stats.file_reads);
}

GroupMetrics::RaftGroup::RaftGroup(obs::Scope& scope, RaftGroupId id)
    : leader(scope.gauge("esc_raft_leader", "1 while this node leads the Raft group, else 0.", label(id))),
      term(scope.gauge("esc_raft_term", "Current Raft term, which increases with each election.", label(id))),
      commit_index(scope.gauge("esc_raft_commit_index",
                               "Highest Raft log index that this node knows to be committed.", label(id))),
      wal_bytes(scope.gauge("esc_wal_bytes", "Bytes in the Raft group's write-ahead log.", label(id))),
      disk_full(scope.gauge("esc_disk_full",
                            "1 while the disk is too full to store data for the Raft group, else 0.",
                            label(id))),
      disk_hangs(scope.gauge("esc_disk_hangs", "1 while WAL writes of the Raft group are stalled, else 0.",
                             label(id))),
      damage_found{
          scope.counter("esc_damage_found_total", "Reads that failed checksum verification.", label(id))},
      appends_dropped{scope.counter("esc_appends_dropped_total",
                                    "Append messages that this follower dropped for lack of memory.",
                                    label(id))},
      clock_differences{scope.counter("esc_clock_differences_total",
                                      "Times that this node's clock was ignored because it jumped or "
                                      "differed from the majority of the nodes.",
                                      label(id))} {}

void GroupMetrics::RaftGroup::show(const replica::RaftGroup& group) {
  leader.set(group.leading() ? 1 : 0);
  set(term, group.term().value());
  set(commit_index, group.commit_index().value());
  set(wal_bytes, group.wal_bytes());
  disk_full.set(group.disk_full() ? 1 : 0);
  damage_found.follow(group.stats().damage_found);
  appends_dropped.follow(group.stats().appends_dropped);
  clock_differences.follow(group.stats().clock_differences);
}

void GroupMetrics::RaftGroup::show_lags(CoreContext& context, const ReplicaWatch& replicas, obs::Scope& scope,
                                        const replica::RaftGroup& group) {
  const Nanos now = context.env().clock.now();
  disk_hangs.set(replicas.disk_hangs(group.id()) ? 1 : 0);
  // The target of a move is behind until its copy ends, which is no reason for an alert.
  const Placement* const placement = context.cluster().catalog().placement(group.id());
  const auto lag_of = [&](NodeId member) {
    const bool arrives = placement != nullptr && placement->is_newcomer(member);
    return arrives ? std::nullopt : replicas.behind(group.id(), member, now);
  };
  for (const NodeView& node : context.cluster().nodes()) {
    const NodeId member = node.record.node;
    if (!behind.contains(member) && lag_of(member)) {
      obs::Labels labels = label(group.id());
      labels.emplace_back("member", std::to_string(member.value()));
      behind[member] =
          &scope.gauge("esc_raft_behind_seconds",
                       "Replication lag, as the time since the member was last caught up.", labels);
    }
  }
  for (const auto& [member, gauge] : behind) {
    const auto lag = lag_of(member);
    lag ? gauge->set(*lag / kSecond) : gauge->set_unknown();
  }
}

GroupMetrics::GroupMetrics(CoreContext& context, peer::Rpc& rpc, Coordinators& coordinators,
                           const ReplicaWatch& replicas, BufferPool& room, obs::Scope& scope)
    : context_(context),
      coordinators_(coordinators),
      replicas_(replicas),
      scope_(scope),
      members_(scope.gauge("esc_consumer_group_members",
                           "Members of the consumer groups that this node coordinates.")),
      rebalances_{scope.counter("esc_consumer_group_rebalances_total",
                                "Rebalances of the consumer groups that this node coordinates.")},
      members_expired_{scope.counter("esc_consumer_group_members_expired_total",
                                     "Members of consumer groups whose session timed out.")},
      commits_{scope.counter("esc_offset_commits_total", "Offset commits written to the Raft log.")},
      offsets_committed_{
          scope.counter("esc_offsets_committed_total", "Partition offsets in offset commits.")},
      compaction_(scope),
      event_ids_(scope),
      lag_(context, rpc, coordinators, room, scope) {
  using enum coord::Phase;
  for (const coord::Phase phase : {empty, preparing, completing, stable, assigning, reconciling}) {
    groups_[static_cast<std::size_t>(phase)] =
        &scope.gauge("esc_consumer_groups", "Consumer groups that this node coordinates, by state.",
                     {{"state", std::string(to_string(phase))}});
  }
}

void GroupMetrics::count_consumer_groups() {
  const Coordinators::Totals now = coordinators_.totals();
  for (std::size_t i = 0; i < groups_.size(); ++i) {
    if (groups_[i] != nullptr) set(*groups_[i], now.groups.groups[i]);
  }
  set(members_, now.groups.members);
  rebalances_.follow(now.stats.rebalances);
  members_expired_.follow(now.stats.members_expired);
  commits_.follow(now.stats.commits);
  offsets_committed_.follow(now.stats.offsets_committed);
}

void GroupMetrics::count_raft_groups() {
  replica::CompactionStats compaction;
  replica::EventIdStats ids;
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    const std::uint32_t id = group->id().value();
    // An added Raft group may still wait for other nodes to open it. Do not report it as leaderless.
    const bool waits = id >= context_.options().first_groups() && group->term() == Term(0);
    if (waits) continue;
    add(compaction, group->stats().compaction);
    add(ids, group->event_id_stats());
    RaftGroup& shown = raft_groups_.try_emplace(group->id(), scope_, group->id()).first->second;
    shown.show(*group);
    shown.show_lags(context_, replicas_, scope_, *group);
  }
  compaction_.follow(compaction);
  event_ids_.follow(ids);
}

void GroupMetrics::forget(RaftGroupId id) {
  const auto found = raft_groups_.find(id);
  if (found == raft_groups_.end()) return;
  RaftGroup& shown = found->second;
  for (obs::Gauge* const gauge : {&shown.leader, &shown.term, &shown.commit_index, &shown.wal_bytes,
                                  &shown.disk_full, &shown.disk_hangs})
    gauge->set_unknown();
  for (const auto& [member, gauge] : shown.behind) gauge->set_unknown();
}

void GroupMetrics::do_work(Nanos now) {
  lag_.do_work(now);
  if (now < next_) return;
  next_ = now + kSecond;
  count_consumer_groups();
  count_raft_groups();
}

}  // namespace esc::broker
