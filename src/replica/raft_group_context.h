// What every part of a group knows: who it is, what surrounds it, and how it is. Private to the group.
//
// Threading: the group's core.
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
  RaftGroupStats stats{};
  RaftGroupClock clock{};
  SuspectStamps suspect_stamps{options.peers.empty()};
  Nanos now = 0;                            // when the turn began
  FeatureLevel level = kFeatureLevelFirst;  // what may be written to the log and the files; see StateMachine
  bool recovering = false;                  // what is committed is replayed from the disk
  bool shutting_down = false;               // no more proposals
  bool failed = false;                      // nothing is acknowledged any more
  // What the group goes by when it forgets or deletes, and what its log says.
  [[nodiscard]] WallMs time() const {
    return is_injected(InjectedBug::own_clock_expires) ? env.clock.wall_ms() : clock.time(env.clock.now());
  }
  // What time it is, for stamps.
  [[nodiscard]] WallMs present() const {
    const auto heard = is_injected(InjectedBug::own_clock_stamps) ? std::nullopt : clock.heard();
    return heard ? *heard + env.clock.now() / kMillisecond : env.clock.wall_ms();
  }
  // Called before an entry changes what the partition remembers, or deletes it.
  void memory_changes(Partition& partition) const {
    if (before_memory_changes) before_memory_changes(partition);
  }
  std::function<void(Partition&)> before_memory_changes{};  // set while a checkpoint saves the state
  // Unrecoverable: the group fails. `what` names cause and fix.
  std::function<void(const std::string& what)> fail{};
  // See Group::report_damage.
  std::function<void(std::string_view what)> report_damage{};
  // The data here are marked as damaged, and the group ends: whoever opens it next puts them aside.
  std::function<void(const std::string& what)> leave_damaged{};
};

}  // namespace esc::replica
