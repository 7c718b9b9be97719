// The replication factors of the cluster and of its topics, and the resulting number of replicas of each Raft
// group (docs/decisions/0070-planner.md).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "esc/catalog/catalog.h"
#include "esc/catalog/node_options.h"

namespace esc::catalog {

using settings::kReplicationFactorKey;
// With the value "true", this key confirms a lower replication factor in the same request. It is not stored.
inline constexpr std::string_view kReduceReplicasKey = "reduce.replicas";
// A topic's own replication factor. DescribeConfigs omits it, because Kafka has no such setting and tools
// copy the settings of a topic to other clusters.
inline constexpr std::string_view kTopicFactorKey = "replication.factor";

// These two return 0 if no replication factor is set.
[[nodiscard]] std::size_t replication_factor(const Settings& of_all_nodes);
[[nodiscard]] std::size_t replication_factor(const Catalog& catalog);
// Returns 0 if the topic has no replication factor of its own.
[[nodiscard]] std::size_t own_factor(const Settings& overrides);
// Returns the replication factor of a topic. A topic's own factor counts only while the cluster has one.
[[nodiscard]] std::size_t topic_factor(const Catalog& catalog, const Settings& overrides);
// Returns the replication factors of all that the Raft group stores, or the cluster's if it is empty.
[[nodiscard]] std::set<std::size_t> factors_in(const Catalog& catalog, const NodeOptions& options,
                                               RaftGroupId group);
[[nodiscard]] std::size_t highest_factor_in(const Catalog& catalog, const NodeOptions& options,
                                            RaftGroupId group);

// Internal topics, such as the canary topic, never leave their Raft groups.
[[nodiscard]] inline bool is_internal_topic(std::string_view name) {
  return name.starts_with("__");
}
// Returns the number of nodes that are not being decommissioned.
[[nodiscard]] std::size_t staying_count(const Catalog& catalog, const NodeOptions& options);
// Returns the replication factor or, without one, the number of nodes that tolerates a failure.
[[nodiscard]] std::size_t needed_nodes(const Catalog& catalog);
// Returns how many replicas each partition lacks because nodes were removed.
[[nodiscard]] std::size_t missing_replicas(const Catalog& catalog, const NodeOptions& options);

// Returns true if the Raft group is to have only coordinators and internal topics. This applies to the
// initial Raft groups of a cluster with a replication factor and at least five nodes.
[[nodiscard]] bool is_reserved(const Catalog& catalog, const NodeOptions& options, RaftGroupId group);
// Returns the number of replicas that the Raft group is to have, or 0 without a replication factor.
[[nodiscard]] std::size_t wanted_replicas(const Catalog& catalog, const NodeOptions& options,
                                          RaftGroupId group);

// Returns the reason why the cluster cannot change to this replication factor, or an empty string if it can.
[[nodiscard]] std::string factor_problem(const Catalog& catalog, const NodeOptions& options,
                                         std::size_t factor, bool may_reduce);
// The same for a topic. The result omits the confirmation, which reduces_replicas() decides.
[[nodiscard]] std::string topic_factor_problem(const Catalog& catalog, const NodeOptions& options,
                                               const Topic& topic, const Settings& after);
// Returns true if these settings would delete replicas of the topic.
[[nodiscard]] bool reduces_replicas(const Catalog& catalog, const NodeOptions& options, const Topic& topic,
                                    const Settings& after);

}  // namespace esc::catalog
