#include "esc/catalog/replication_factor.h"

#include <algorithm>
#include <utility>

#include "esc/base/quantity.h"
#include "esc/catalog/node_settings.h"
#include "esc/catalog/placement.h"
#include "esc/wire/api/node_status.h"

namespace esc::catalog {
namespace {

// All clients depend on the coordinators, so these tolerate two failures.
constexpr std::size_t kReservedReplicas = 5;
constexpr std::size_t kLeastRedundantNodes = 3;

std::size_t factor_at(const Settings& settings, std::string_view key) {
  const std::string* const value = find_setting(settings, key);
  return value == nullptr ? 0 : static_cast<std::size_t>(parse_integer(*value).value_or(0));
}

// A topic's own factor counts only if the cluster has one.
std::size_t effective_factor(std::size_t of_cluster, std::size_t own) {
  return of_cluster == 0 || own == 0 ? of_cluster : own;
}

std::size_t most_placed(const Catalog& catalog, std::size_t nodes, const Topic& topic) {
  std::size_t most = 0;
  for (const PartitionAssignment& partition : topic.partitions)
    most = std::max(most, placed_count(catalog, nodes, partition.group));
  return most;
}

// The message names no topic, because all who may describe the cluster can see it.
std::string min_insync_above(std::size_t factor, const NodeOptions& options, const Settings& overrides) {
  const auto needed = resolve(options.topic_defaults, overrides).min_insync_replicas;
  if (std::cmp_less_equal(needed, factor)) return {};
  return "a topic has min.insync.replicas = " + std::to_string(needed) + ", which is more than " +
         std::to_string(factor) + " replicas; first lower that setting";
}

}  // namespace

std::size_t replication_factor(const Settings& of_all_nodes) {
  return factor_at(of_all_nodes, kReplicationFactorKey);
}

std::size_t replication_factor(const Catalog& catalog) {
  return replication_factor(catalog.settings_of(settings_of_all_nodes()));
}

std::size_t own_factor(const Settings& overrides) {
  return factor_at(overrides, kTopicFactorKey);
}

std::size_t topic_factor(const Catalog& catalog, const Settings& overrides) {
  return effective_factor(replication_factor(catalog), own_factor(overrides));
}

// The initial Raft groups also store the coordinators.
std::set<std::size_t> factors_in(const Catalog& catalog, const NodeOptions& options, RaftGroupId group) {
  const std::size_t of_cluster = replication_factor(catalog);
  std::set<std::size_t> factors;
  for (const auto& [own, partitions] : catalog.contents(group).by_factor)
    factors.insert(effective_factor(of_cluster, own));
  if (factors.empty() || group.value() < options.first_groups()) factors.insert(of_cluster);
  return factors;
}

std::size_t highest_factor_in(const Catalog& catalog, const NodeOptions& options, RaftGroupId group) {
  return *factors_in(catalog, options, group).rbegin();
}

std::size_t staying_count(const Catalog& catalog, const NodeOptions& options) {
  const auto staying = std::ranges::count(listed_nodes(catalog, options), false, &NodeRecord::leaving);
  return std::max<std::size_t>(static_cast<std::size_t>(staying) - catalog.draining().size(), 1);
}

std::size_t needed_nodes(const Catalog& catalog) {
  return std::max(replication_factor(catalog), kLeastRedundantNodes);
}

// A cluster that has never had enough nodes lacks nothing.
std::size_t missing_replicas(const Catalog& catalog, const NodeOptions& options) {
  const std::size_t nodes = staying_count(catalog, options);
  const std::size_t needed = needed_nodes(catalog);
  const std::size_t ever = catalog.nodes().nodes.size() + catalog.nodes().removed.size();
  return nodes < needed && ever >= needed ? needed - nodes : 0;
}

bool is_reserved(const Catalog& catalog, const NodeOptions& options, RaftGroupId group) {
  return group.value() < options.first_groups() && replication_factor(catalog) != 0 &&
         staying_count(catalog, options) >= kReservedReplicas;
}

std::size_t wanted_replicas(const Catalog& catalog, const NodeOptions& options, RaftGroupId group) {
  if (catalog.contents(group).partitions == 0 && is_reserved(catalog, options, group))
    return kReservedReplicas;
  if (options.catalog_bug == InjectedBug::topic_factor_ignored) return replication_factor(catalog);
  return std::min(highest_factor_in(catalog, options, group), staying_count(catalog, options));
}

std::string factor_problem(const Catalog& catalog, const NodeOptions& options, std::size_t factor,
                           bool may_reduce) {
  const std::size_t nodes = staying_count(catalog, options);
  std::size_t most = 0;
  for (const auto& [name, topic] : catalog.topics()) {
    if (name == wire::kCanaryTopic) continue;
    const std::size_t own = own_factor(topic.overrides);
    if (own != 0 && replication_factor(catalog) != 0) continue;
    if (std::string problem = min_insync_above(own == 0 ? factor : own, options, topic.overrides);
        !problem.empty())
      return problem;
    most = std::max(most, most_placed(catalog, nodes, topic));
  }
  if (most <= factor || may_reduce) return {};
  return "a replication factor of " + std::to_string(factor) +
         " would delete replicas of partitions that have " + std::to_string(most) +
         "; to confirm, run esctl balance --replicas " + std::to_string(factor);
}

std::string topic_factor_problem(const Catalog& catalog, const NodeOptions& options, const Topic& topic,
                                 const Settings& after) {
  if (own_factor(after) == own_factor(topic.overrides)) return {};
  if (replication_factor(catalog) == 0) {
    return own_factor(after) == 0
               ? ""
               : "the cluster has no replication factor; first run esctl balance --replicas 3";
  }
  if (is_internal_topic(topic.name))
    return "a topic whose name begins with __ cannot have its own replication factor";
  if (staying_count(catalog, options) < own_factor(after))
    return "the cluster has fewer than " + std::to_string(own_factor(after)) + " nodes; first add nodes";
  return min_insync_above(topic_factor(catalog, after), options, after);
}

bool reduces_replicas(const Catalog& catalog, const NodeOptions& options, const Topic& topic,
                      const Settings& after) {
  const std::size_t factor = topic_factor(catalog, after);
  return factor < topic_factor(catalog, topic.overrides) &&
         factor < most_placed(catalog, staying_count(catalog, options), topic);
}

}  // namespace esc::catalog
