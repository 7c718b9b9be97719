// The operations that a node can submit to its Controller.
//
// Threading: the controller's core has exclusive access to an operation until it calls `on_complete`.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/base/intrusive_list.h"
#include "esc/catalog/admin_requests.h"
#include "esc/replica/commit_waiter.h"

namespace esc::controller {

// How long an operation waits for Raft group 0 to elect a leader.
inline constexpr Nanos kLeaderTimeout = 2 * kSecond;
inline constexpr std::string_view kNotController =
    "this node is not the controller; see controller_id in the metadata";

struct Operation {
  std::function<void()> on_complete{};  // may destroy the operation

  void complete() { std::exchange(on_complete, {})(); }
};

// The changes that one client request makes to the catalog. Each admin request gets its own outcome.
struct AdminBatch : Operation, ListNode<AdminBatch> {
  std::vector<catalog::CatalogRequest> admin_requests;
  bool validate_only = false;
  bool automatic = false;  // automatic topic creation, which does not wait for a controller election
  // Returns false if the client's permissions may have changed since it was authorized.
  std::function<bool()> still_allowed = [] { return true; };
  // If this node is not the leader, this callback takes the batch back, and must later pass it to
  // Controller::complete(). Without the callback, the remaining requests fail with NOT_CONTROLLER (41).
  std::function<void()> forward{};

  // Marks the outcome of each request that has an error as final.
  void settle_rejected() {
    for (catalog::CatalogRequest& admin_request : admin_requests)
      admin_request.settled = admin_request.settled || admin_request.outcome.code != wire::ErrorCode::none;
  }
  // Rejects all requests whose outcome is not final.
  void settle_all(wire::ErrorCode code, std::string_view message) {
    for (catalog::CatalogRequest& admin_request : admin_requests) {
      if (!std::exchange(admin_request.settled, true)) admin_request.reject(code, std::string(message));
    }
  }
  // Makes the client retry. Call it if still_allowed() returns false.
  void reject_outdated() {
    settle_all(wire::ErrorCode::not_controller,
               "the client's permissions may have changed while the request was waiting; retry the request");
  }

  // AdminQueue uses the following fields.
  //
  // These two say whether any admin request is of that kind. The queue reads them in every iteration of the
  // event loop, where a scan would make the time for a batch quadratic in its size.
  bool depends_on_group_count = false;
  bool changes_placements = false;
  // `cursor` is the position in `admin_requests` of the next request to validate and propose.
  std::size_t cursor = 0;
  std::size_t committed = 0;  // the number of admin requests whose outcome is final
  // The value that `committed` will have when the Raft log entry at `last_index` is committed.
  std::size_t expected = 0;
  // Waits for a majority to confirm that this node is still the leader. `asking` is true during the wait.
  replica::CommitWaiter led;
  bool asking = false;
  // The reply waits until Raft group 0 has applied its log up to this index. This is normally the index of
  // the batch's last proposal.
  Index last_index;
  Term term;                     // the term of the proposals; 0 before the first
  Nanos lost_leadership_at = 0;  // when this node was deposed with a proposal in flight
  bool was_applied = false;
  // The time at which all cores of this node had applied `last_index`, or 0 if they have not yet. The timeout
  // for the other nodes starts at this time.
  Nanos known_since = 0;
  // The time (io::Clock::since_boot()) at which the batch revoked a permission, or 0 if it revoked none. The
  // response waits until the revocation is in effect on all nodes.
  Nanos revoked_at = 0;
  // Unless this is 0, the response waits until the affected Raft groups have confirmed this fence of the
  // catalog.
  Fence fence;
  std::size_t confirmed = 0;  // the number of admin requests that no longer wait for it
  Nanos fence_deadline = 0;   // 0 until the batch first waits for Raft groups
  TopicId predecessor{};      // the deleted topic for which the creation at `cursor` waits

  [[nodiscard]] bool delays_response() const { return revoked_at != 0 || fence != Fence(0); }
};

// Adds or decommissions a node.
struct NodeChangeRequest : Operation, ListNode<NodeChangeRequest> {
  bool remove = false;
  bool reduces_replicas = false;  // confirms a removal that leaves fewer nodes than the replication factor
  NodeRecord record;              // a removal uses only the node id
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string message;
  Index index;  // the Raft index of the proposal; 0 if there is none
};

// The highest feature level that a node supports, and when that was last observed.
struct NodeFeatureLevel {
  NodeId node;
  FeatureLevel level_max;  // 0 if unknown
  Nanos seen_at = 0;
};

// Lists the feature levels of the nodes, and optionally raises that of the cluster.
struct FeatureLevelRequest : Operation, ListNode<FeatureLevelRequest> {
  bool finalize = false;
  bool confirmed = false;  // the operator accepts the `differences`
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string message;
  std::vector<NodeFeatureLevel> nodes;   // the result, with all nodes sorted by id
  std::vector<std::string> differences;  // see catalog::AdoptionPreview
  bool is_proposed = false;
};

// What the planner is doing, for operators (catalog::Plan).
struct BalanceStatus {
  std::string_view state{};  // as in wire::NodeStatusResponse::balance_state
  std::string activity{};
  std::vector<std::string> obstacles{};
};

}  // namespace esc::controller
