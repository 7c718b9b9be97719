// Raises the cluster's feature level (esc/base/feature_level.h). The log of Raft group 0 defines the feature
// level, and the leaders of the other Raft groups copy it to their logs.
//
// An operator requests the upgrade. All nodes must support the new feature level, including nodes that are
// down. Each node therefore remembers what its peers supported when they were last connected, and shares that
// with the other nodes.
//
// A cluster that was bootstrapped with this release sets its feature level automatically. It does not wait
// for nodes that have never connected, because there is no earlier release to downgrade to.
//
// Threading: the core of Raft group 0. Memory: a few words per node.
#pragma once

#include <string>
#include <vector>

#include "esc/controller/host.h"
#include "esc/controller/operations.h"
#include "esc/replica/raft_group.h"
#include "esc/wire/error_code.h"

namespace esc::controller {

class Upgrade {
 public:
  // `group` is Raft group 0.
  Upgrade(const Host& host, replica::RaftGroup& group, const catalog::Catalog& master)
      : host_(host), group_(group), master_(master) {}

  // `known` is the feature level that all local cores have received.
  std::uint32_t do_work(Nanos now, FeatureLevel known);
  // Returns true until the cluster has kFeatureLevelMin and a new cluster has set its initial feature level.
  // Clients, and decisions that depend on the feature level, must wait in that case.
  [[nodiscard]] bool initial_level_pending() const { return group_.level() < kFeatureLevelMin || is_new(); }
  void enqueue(FeatureLevelRequest& admin_request) { admin_requests_.push_back(admin_request); }
  [[nodiscard]] bool idle() const { return admin_requests_.empty(); }
  // Handles the peer message kServiceLevels. The message lists the nodes that the sender cannot reach, each
  // with the highest feature level that it was last known to support.
  void on_heard(ByteView payload);

 private:
  // Returns true if a new cluster is about to set its initial feature level. The leader sets that level
  // before it proposes any metadata change.
  [[nodiscard]] bool is_new() const;
  // Updates `nodes_` with the feature levels that the connected nodes support.
  void look(Nanos now);
  // Sends the last known feature levels of disconnected nodes to all connected nodes.
  void notify(Nanos now);
  [[nodiscard]] std::uint32_t respond(FeatureLevel known);
  [[nodiscard]] bool apply_change(FeatureLevelRequest& admin_request, FeatureLevel known);
  // Lists the differing policy values in the request. Rejects a finalization that does not confirm them.
  void review_policy(FeatureLevelRequest& admin_request) const;
  // Returns the highest feature level that all nodes seen so far support.
  [[nodiscard]] FeatureLevel level_of_seen() const;
  // Returns a message that lists the nodes that block an upgrade to `level`, or an empty string if there are
  // none.
  [[nodiscard]] std::string describe_blockers(FeatureLevel level) const;

  const Host& host_;
  replica::RaftGroup& group_;
  const catalog::Catalog& master_;        // the committed cluster metadata
  std::vector<NodeFeatureLevel> nodes_;   // sorted by node id
  std::vector<NodeFeatureLevel> looked_;  // a scratch buffer for look()
  std::vector<std::byte> reported_;       // a scratch buffer for notify()
  IntrusiveList<FeatureLevelRequest> admin_requests_;
  Nanos next_look_ = 0;
  Nanos next_report_ = 0;
};

}  // namespace esc::controller
