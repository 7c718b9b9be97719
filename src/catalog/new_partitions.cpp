#include "new_partitions.h"

#include <algorithm>
#include <functional>

#include "esc/catalog/placement.h"
#include "esc/catalog/replication_factor.h"
#include "esc/wire/api/node_status.h"

namespace esc::catalog {
namespace {

std::int64_t replica_count(const ValidationContext& context, const Catalog& master, RaftGroupId group) {
  const std::size_t nodes = std::max<std::size_t>(listed_nodes(master, context.options).size(), 1);
  return static_cast<std::int64_t>(placed_count(master, nodes, group));
}

std::int64_t replicas_needed(const ValidationContext& context, const Topic& topic, std::int16_t requested) {
  return std::max<std::int64_t>(requested,
                                resolve(context.options.topic_defaults, topic.overrides).min_insync_replicas);
}

// Keeps only the matching Raft groups. If there are none, it keeps all and returns false.
bool prefer(std::vector<RaftGroupId>& groups, const auto& matches) {
  if (std::ranges::none_of(groups, matches)) return false;
  std::erase_if(groups, std::not_fn(matches));
  return true;
}

// Returns the Raft groups that can receive new partitions of the topic. The first topic with a higher
// replication factor starts in the reserved Raft groups, which have five replicas, and the planner splits it
// off.
std::vector<RaftGroupId> groups_for(const ValidationContext& context, const Catalog& master,
                                    const Topic& topic) {
  std::vector<RaftGroupId> groups = context.groups_in_use;
  std::erase_if(groups, [&](RaftGroupId group) { return master.is_new_child(group); });
  if (topic.name == wire::kCanaryTopic) return groups;
  const std::size_t factor = topic_factor(master, topic.overrides);
  const auto reserved = [&](RaftGroupId group) { return is_reserved(master, context.options, group); };
  const auto is_open = [&](RaftGroupId group) { return is_internal_topic(topic.name) || !reserved(group); };
  const auto has_factor = [&](RaftGroupId group) {
    return is_open(group) && factors_in(master, context.options, group).contains(factor);
  };
  if (!prefer(groups, has_factor) && (factor <= replication_factor(master) || !prefer(groups, reserved)))
    prefer(groups, is_open);
  return groups;
}

// Replicas beyond the replication factor do not count, because the planner removes them.
std::int64_t most_replicas(const ValidationContext& context, const Catalog& master, const Topic& topic,
                           const std::vector<RaftGroupId>& groups) {
  std::int64_t most = 0;
  for (const RaftGroupId group : groups) most = std::max(most, replica_count(context, master, group));
  const auto factor = static_cast<std::int64_t>(topic_factor(master, topic.overrides));
  return factor == 0 ? most : std::min(most, factor);
}

bool may_have_own_factor(const Catalog& master, std::string_view topic) {
  return replication_factor(master) != 0 && !is_internal_topic(topic);
}

}  // namespace

std::string requested_factor_problem(const ValidationContext& context, const Catalog& master,
                                     const CreateTopic& request) {
  if (request.replication_factor == -1) return {};
  const Topic topic{.name = request.topic};
  const bool is_planned = may_have_own_factor(master, topic.name);
  const auto nodes = static_cast<std::int64_t>(staying_count(master, context.options));
  const std::int64_t most = is_planned
                                ? std::min<std::int64_t>(nodes, settings::kFactorMax)
                                : most_replicas(context, master, topic, groups_for(context, master, topic));
  if (request.replication_factor >= 1 && request.replication_factor <= most) return {};
  const std::string limit = std::to_string(most);
  const std::string cause = most >= nodes ? "this cluster has " + limit + (most == 1 ? " node" : " nodes")
                            : is_planned  ? "a topic can have at most " + limit + " replicas"
                            : replication_factor(master) != 0
                                ? std::string(kReplicationFactorKey) + " is " + limit
                                : "no Raft group has more than " + limit + " replicas";
  return cause + ", so use a replication factor of " + limit;
}

void adopt_requested_factor(const ValidationContext& context, const Catalog& master, std::int16_t requested,
                            Topic& topic) {
  if (requested == -1 || !may_have_own_factor(master, topic.name)) return;
  const std::size_t factor =
      std::cmp_greater(replicas_needed(context, topic, requested), settings::kFactorMin)
          ? settings::kFactorMax
          : settings::kFactorMin;
  if (factor != replication_factor(master))
    topic.overrides.emplace_back(kTopicFactorKey, std::to_string(factor));
}

std::vector<PartitionAssignment> assign_partitions(const ValidationContext& context, const Catalog& master,
                                                   const Topic& topic, std::int32_t count,
                                                   std::int16_t requested) {
  std::vector<RaftGroupId> groups = groups_for(context, master, topic);
  const std::int64_t needed =
      std::min(replicas_needed(context, topic, requested), most_replicas(context, master, topic, groups));
  std::erase_if(groups, [&](RaftGroupId group) { return replica_count(context, master, group) < needed; });
  if (!master.placements().empty())
    prefer(groups, [&](RaftGroupId group) { return context.partition_max.contains(group); });
  std::vector<std::int64_t> dealt;
  for (const RaftGroupId group : groups)
    dealt.push_back(std::ranges::count(topic.partitions, group, &PartitionAssignment::group));
  std::vector<PartitionAssignment> assignments;
  PartitionId id = master.next_partition_id();
  for (const auto& [group, used] : context.partition_max) id = std::max(id, used.next());
  for (std::int32_t i = 0; i < count; ++i, ++id) {
    std::size_t chosen = id.value() % groups.size();
    for (std::size_t n = 1; n < groups.size(); ++n) {
      const std::size_t next = (id.value() + n) % groups.size();
      if (dealt[next] < dealt[chosen]) chosen = next;
    }
    ++dealt[chosen];
    assignments.push_back({id, groups[chosen]});
  }
  return assignments;
}

}  // namespace esc::catalog
