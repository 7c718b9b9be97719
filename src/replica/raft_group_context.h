// The options, environment, status flags and callbacks that all components of a Raft group share.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "esc/io/env.h"
#include "esc/obs/log.h"
#include "esc/replica/raft_group_observer.h"
#include "esc/replica/raft_group_options.h"
#include "esc/replica/raft_group_stats.h"
#include "raft_group_clock.h"
#include "split/lineage.h"
#include "state_machine_set.h"
#include "suspect_stamps.h"

namespace esc::replica {

struct RaftGroupContext {
  [[nodiscard]] bool is_injected(InjectedBug injected_bug) const {
    return options.replica_injected_bug == injected_bug;
  }

  io::Env env;
  obs::LogSource logger;
  RaftGroupOptions options;
  RaftGroupObserver& listener;
  RaftGroupOwner& owner;
  StateMachineSet state_machines{listener.replicated_state(options.id)};
  RaftGroupStats stats{};
  RaftGroupClock clock{};
  SuspectStamps suspect_stamps{options.peers.empty()};
  Nanos now = 0;                            // start of the current event loop iteration
  FeatureLevel level = kFeatureLevelFirst;  // determines the formats written; set by Applier
  bool recovering = false;                  // the WAL is being replayed
  bool shutting_down = false;               // no more proposals
  bool failed = false;                      // nothing is acknowledged any more

  Lineage lineage{};
  // The catalog shows as finished every split whose child has a lower id.
  RaftGroupId splits_finished_below{};
  bool splitting = false;  // no entry is applied until the checkpoint of a split is durable

  // Returns true if a split has created this Raft group and may be unfinished.
  [[nodiscard]] bool is_new_child() const {
    return lineage.born != Index(0) && options.id >= splits_finished_below;
  }
  // Returns log time, which Raft log entries carry.
  [[nodiscard]] WallMs time() const {
    return is_injected(InjectedBug::own_clock_expires) ? env.clock.wall_ms() : clock.time(env.clock.now());
  }
  // Returns the time by which the leader decides to delete data.
  [[nodiscard]] WallMs expiry_time() const {
    if (is_injected(InjectedBug::clock_step_expires)) return present();
    return is_injected(InjectedBug::own_clock_expires) ? time() : clock.expiry_time(env.clock.now());
  }
  // Returns the time used for record timestamps.
  [[nodiscard]] WallMs present() const {
    const auto heard = is_injected(InjectedBug::own_clock_stamps) ? std::nullopt : clock.heard();
    return heard ? *heard + env.clock.now() / kMillisecond : env.clock.wall_ms();
  }
  // Must be called before an entry changes or deletes the partition's PartitionDerivedState.
  void memory_changes(Partition& partition) const {
    if (before_memory_changes) before_memory_changes(partition);
  }
  std::function<void(Partition&)> before_memory_changes{};  // set while a checkpoint saves the state
  // Stops the replica after an unrecoverable error. `what` gives the cause and the fix.
  std::function<void(const std::string& what)> fail{};
  // See RaftGroup::report_damage().
  std::function<void(std::string_view what)> report_damage{};
  // Marks the replica's data as damaged and stops the replica. The next RaftGroup::open() moves the data to a
  // quarantine directory.
  std::function<void(const std::string& what)> leave_damaged{};
};

}  // namespace esc::replica
