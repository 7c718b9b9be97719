// What a Controller needs from the node on which it runs.
//
// Threading: the controller calls the functions on its own core.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "esc/base/bug_injection.h"
#include "esc/catalog/moves.h"
#include "esc/catalog/validation.h"
#include "esc/controller/injected_bug.h"
#include "esc/io/env.h"
#include "esc/obs/log.h"
#include "esc/peer/rpc.h"

namespace esc::controller {

struct Host {
  io::Env& env;
  obs::LogSource& log;
  peer::Rpc& rpc;
  const catalog::NodeOptions& options;       // with dynamic settings and the current number of Raft groups
  const catalog::NodeOptions& file_options;  // without dynamic settings
  bool accepts_tokens = false;
  BugInjection<InjectedBug> injected_bug;

  std::function<std::uint32_t()> cores;
  std::function<WallMs()> time;
  std::function<bool()> shutting_down;
  std::function<bool(NodeId)> linked;
  // Returns the highest feature level that the node supported when it was last connected, or 0.
  std::function<FeatureLevel(NodeId)> level_max;
  // Returns true if this node has seen a leader of the Raft group since it started.
  std::function<bool(RaftGroupId)> had_leader;
  std::function<catalog::ClusterReports()> reports;
  // Returns the highest fence that any node reports for each Raft group, indexed by its id.
  std::function<const std::vector<Fence>&()> fences;
  // Calls `then` with true if the local replica of one of the Raft groups may still count the node as a
  // member.
  std::function<void(NodeId, std::vector<RaftGroupId>, std::function<void(bool)> then)> find_member;
  std::function<void(catalog::Limit, const std::string& subject)> count_rejection;
};

// How far all cores of the node have followed the catalog.
struct HostProgress {
  bool started = false;  // the node has begun to follow the catalog
  Index applied;
  FeatureLevel level;
};

}  // namespace esc::controller
