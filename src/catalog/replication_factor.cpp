#include "esc/catalog/replication_factor.h"

#include <algorithm>
#include <utility>

#include "esc/base/quantity.h"
#include "esc/catalog/node_settings.h"
#include "esc/catalog/placement.h"
#include "esc/catalog/topic_keys.h"
#include "esc/wire/api/node_status.h"

namespace esc::catalog {
namespace {

// All clients depend on the coordinators, so these tolerate two failures.
constexpr std::size_t kReservedReplicas = 5;

}  // namespace

std::size_t replication_factor(const Settings& of_all_nodes) {
  const std::string* const value = find_setting(of_all_nodes, kReplicationFactorKey);
  return value == nullptr ? 0 : static_cast<std::size_t>(parse_integer(*value).value_or(0));
}

std::size_t replication_factor(const Catalog& catalog) {
  return replication_factor(catalog.settings_of(settings_of_all_nodes()));
}

std::vector<std::uint32_t> count_partitions(const Catalog& catalog, const NodeOptions& options) {
  std::vector<std::uint32_t> counts(
      std::max(group_count(catalog, options).groups, catalog.groups_used().value()));
  for (const auto& [name, topic] : catalog.topics()) {
    if (is_internal_topic(name)) continue;
    for (const PartitionAssignment& partition : topic.partitions) ++counts[partition.group.value()];
  }
  return counts;
}

std::size_t staying_count(const Catalog& catalog, const NodeOptions& options) {
  const auto staying = std::ranges::count(listed_nodes(catalog, options), false, &NodeRecord::leaving);
  return std::max<std::size_t>(static_cast<std::size_t>(staying) - catalog.draining().size(), 1);
}

bool is_reserved(const Catalog& catalog, const NodeOptions& options, RaftGroupId group) {
  return group.value() < options.first_groups() && replication_factor(catalog) != 0 &&
         staying_count(catalog, options) >= kReservedReplicas;
}

std::size_t wanted_replicas(const Catalog& catalog, const NodeOptions& options, RaftGroupId group,
                            std::uint32_t partitions) {
  if (partitions == 0 && is_reserved(catalog, options, group)) return kReservedReplicas;
  return std::min(replication_factor(catalog), staying_count(catalog, options));
}

std::string factor_problem(const Catalog& catalog, const NodeOptions& options, std::size_t factor,
                           bool may_reduce) {
  const std::size_t nodes = staying_count(catalog, options);
  std::size_t most = 0;
  for (const auto& [name, topic] : catalog.topics()) {
    if (name == wire::kCanaryTopic) continue;
    const auto needed = resolve(options.topic_defaults, topic.overrides).min_insync_replicas;
    // The message names no topic, because all who may describe the cluster can see it.
    if (std::cmp_greater(needed, factor)) {
      return "a topic has min.insync.replicas = " + std::to_string(needed) + ", which is more than " +
             std::to_string(factor) + " replicas; first lower that setting";
    }
    for (const PartitionAssignment& partition : topic.partitions)
      most = std::max(most, placed_count(catalog, nodes, partition.group));
  }
  if (most <= factor || may_reduce) return {};
  return "a replication factor of " + std::to_string(factor) +
         " would delete replicas of partitions that have " + std::to_string(most) +
         "; to confirm, run esctl balance --replicas " + std::to_string(factor);
}

}  // namespace esc::catalog
