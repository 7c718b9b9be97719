// The cluster's replication factor, and the number of replicas that follows from it for each Raft group
// (docs/decisions/0070-planner.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/catalog/catalog.h"
#include "esc/catalog/node_options.h"

namespace esc::catalog {

// These dynamic settings apply to the whole cluster and need feature level 4.
inline constexpr std::string_view kReplicationFactorKey = "default.replication.factor";
inline constexpr std::string_view kBalanceKey = "balance";
inline constexpr std::string_view kBalanceDelayKey = "balance.delay.ms";
// With the value "true", this key confirms a lower replication factor in the same request. It is not stored.
inline constexpr std::string_view kReduceReplicasKey = "reduce.replicas";

[[nodiscard]] constexpr bool is_replication_factor(std::int64_t value) {
  return value == 3 || value == 5;
}
// These two return 0 if no replication factor is set.
[[nodiscard]] std::size_t replication_factor(const Settings& of_all_nodes);
[[nodiscard]] std::size_t replication_factor(const Catalog& catalog);

// Internal topics, such as the canary topic, never leave their Raft groups.
[[nodiscard]] inline bool is_internal_topic(std::string_view name) {
  return name.starts_with("__");
}
// Returns the number of partitions of each Raft group, without those of internal topics.
[[nodiscard]] std::vector<std::uint32_t> count_partitions(const Catalog& catalog, const NodeOptions& options);
// Returns the number of nodes that are not being decommissioned.
[[nodiscard]] std::size_t staying_count(const Catalog& catalog, const NodeOptions& options);

// Returns true if the Raft group is to have only coordinators and internal topics. This applies to the
// initial Raft groups of a cluster with a replication factor and at least five nodes.
[[nodiscard]] bool is_reserved(const Catalog& catalog, const NodeOptions& options, RaftGroupId group);
// Returns the number of replicas that the Raft group is to have, or 0 without a replication factor.
// `partitions` comes from count_partitions().
[[nodiscard]] std::size_t wanted_replicas(const Catalog& catalog, const NodeOptions& options,
                                          RaftGroupId group, std::uint32_t partitions);

// Returns the reason why the cluster cannot change to this replication factor, or an empty string if it can.
[[nodiscard]] std::string factor_problem(const Catalog& catalog, const NodeOptions& options,
                                         std::size_t factor, bool may_reduce);

}  // namespace esc::catalog
