// The rules for beginning and ending the move of a Raft group, and for adding and removing nodes
// (docs/decisions/0067-replica-moves.md).
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "esc/catalog/admin_requests.h"
#include "esc/catalog/node_options.h"
#include "esc/catalog/node_report.h"

namespace esc::catalog {

inline constexpr std::size_t kReplicasMin = 3;
inline constexpr std::size_t kReplicasMax = 7;

// The current report of each reachable node, including the local one.
using ClusterReports = std::map<NodeId, NodeReport>;

// Returns the leader's report with the highest term, or null.
[[nodiscard]] const LedGroup* newest_report(const ClusterReports& reports, RaftGroupId group);

// Returns the reason why the Raft group cannot move to these nodes, or an empty string if it can.
[[nodiscard]] std::string move_problem(const Catalog& catalog, const NodeOptions& options,
                                       const MoveReplicas& move);
// Returns the command for a valid request, or nullopt if the Raft group already has that placement.
[[nodiscard]] std::optional<command::BeginMove> begin_move(const Catalog& catalog, const NodeOptions& options,
                                                           const MoveReplicas& move, WallMs now);
// With a replication factor, a further node must not get a replica of every Raft group. Returns a command
// that keeps one of the `started` Raft groups on its current nodes, or nullopt if the node may now be added.
[[nodiscard]] std::optional<command::BeginMove> pin_before_addition(const Catalog& catalog,
                                                                    const NodeOptions& options,
                                                                    std::span<const RaftGroupId> started,
                                                                    WallMs now);
// Returns a command if the reports end a move, or allow a node to delete a replica that is no longer a
// member.
[[nodiscard]] std::optional<command::SettleMembers> settle_members(const Catalog& catalog,
                                                                   const NodeOptions& options,
                                                                   const ClusterReports& reports);

// Returns the reason why the placements do not allow one more node, or an empty string if they do.
[[nodiscard]] std::string addition_problem(const Catalog& catalog, const NodeOptions& options);
// Returns the reason why the placements do not allow the removal of the node, or an empty string if they do.
[[nodiscard]] std::string removal_problem(const Catalog& catalog, NodeId node);
// Returns true if the Raft group's leader reports members without the node, and follows a catalog that has at
// least the index `since`. A leader with an older catalog could still add the node.
[[nodiscard]] bool leader_omits(const ClusterReports& reports, RaftGroupId group, NodeId node, Index since);

}  // namespace esc::catalog
