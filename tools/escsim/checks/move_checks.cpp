#include "move_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "esc/controller/controller.h"
#include "esc/replica/raft_group_directory.h"
#include "world/topics.h"

namespace esc::escsim {
namespace {

bool has_same_nodes(const raft::Configuration& a, const raft::Configuration& b) {
  constexpr auto kNode = &raft::MemberIncarnation::node;
  return std::ranges::is_permutation(a.incarnations, b.incarnations, {}, kNode, kNode);
}

// The initial Raft groups have no partitions of the scenario's topics, so they do not count.
std::string uneven_nodes(const Scenario& scenario, const Host& host) {
  std::map<NodeId, std::uint32_t> leaderships;  // has an entry for each node with a replica
  std::vector<std::vector<NodeId>> placements;
  for (RaftGroupId id(scenario.groups - scenario.later_groups); id.value() < scenario.groups; ++id) {
    const std::vector<NodeId>& nodes = placements.emplace_back(host.placement(id).nodes);
    for (const NodeId node : nodes) leaderships[node] += node == nodes.front() ? 1 : 0;
  }
  if (leaderships.size() < scenario.nodes) return "a node has no share of the replicas";
  for (const std::vector<NodeId>& nodes : placements) {
    for (const NodeId node : nodes) {
      if (leaderships[nodes.front()] >= leaderships[node] + 2)
        return fmt::format("node {} has two more leaderships than node {}", nodes.front().value(),
                           node.value());
    }
  }
  return {};
}

}  // namespace

const replica::RaftGroup* any_replica(const std::vector<std::unique_ptr<Host>>& hosts, RaftGroupId id) {
  for (const auto& host : hosts) {
    if (const replica::RaftGroup* const group = host->group(id)) return group;
  }
  return nullptr;
}

std::string unfinished_move(const std::vector<std::unique_ptr<Host>>& hosts, RaftGroupId id) {
  if (std::ranges::all_of(hosts, [id](const auto& host) { return host->placement(id) == Placement(); }))
    return {};
  for (const auto& host : hosts) {
    const auto problem = [&](std::string_view text) {
      return fmt::format("{}: Raft group {} {}", host->name(), id.value(), text);
    };
    if (host->placement(id) != hosts.front()->placement(id)) return problem("has another placement");
    if (host->placement(id).moving()) return problem("is still moving");
    if (host->running() && host->shards().front()->broker().context().cluster().catalog().is_new_child(id))
      return problem("is still splitting");
    const std::string directory = directory_of(host->number()) + "/" + replica::group_directory(id);
    std::vector<io::DirectoryEntry> entries;
    if (!host->is_placed(id) && host->files().list(directory, entries) == 0)
      return problem("has not been deleted");
  }
  return {};
}

std::string unbalanced(const Scenario& scenario, const std::vector<std::unique_ptr<Host>>& hosts) {
  controller::BalanceStatus status;
  for (const auto& host : hosts) {
    if (auto local = host->shards().front()->broker().balance_status(); !local.state.empty())
      status = std::move(local);
  }
  if (status.state != "balanced")
    return fmt::format("the planner is {}: {} {}", status.state, status.activity, status.obstacles);
  for (RaftGroupId id(0); id.value() < scenario.groups; ++id) {
    const std::vector<NodeId>& nodes = hosts.front()->placement(id).nodes;
    std::set<std::string> racks;
    for (const NodeId node : nodes) racks.insert(rack_of(scenario, node.value()));
    const bool is_initial = id.value() < scenario.groups - scenario.later_groups;
    const bool is_raised =
        scenario.raises_topic_factor &&
        std::ranges::any_of(any_replica(hosts, id)->partitions(),
                            [](const replica::Partition* each) { return each->identity().topic == kTopic; });
    if (nodes.size() != (is_initial || is_raised ? 5U : 3U) || racks.size() != 3)
      return fmt::format("Raft group {} has {} replicas in {} racks", id.value(), nodes.size(), racks.size());
  }
  return uneven_nodes(scenario, *hosts.front());
}

// A replica that reopens after a crash has not been deleted, and makes new promises.
void Observer::observe_closed_replicas() {
  std::erase_if(seen_, [this](const auto& entry) {
    const RaftGroupId id = entry.first;
    if (host_.group(id) != nullptr) return false;
    world_.trace.event(host_.name(), "closes its replica of Raft group {}", id.value());
    world_.model.replica_closed(id, incarnation(id));
    promises_.erase(id);
    incarnations_.erase(id);
    return true;
  });
}

void Observer::observe_members(const replica::RaftGroup& group, Seen& seen) {
  const raft::Core& core = group.core();
  const Index since = host_.placement(group.id()).since;
  const Index newest = world_.model.newest_placement(group.id(), since);
  world_.model.replica_open(group.id(), group.incarnation());
  // Nodes advertise the parent's term for the child's partitions until they know the child's leader.
  const catalog::Split* const split = host_.shards().front()->broker().context().cluster().catalog().split();
  const replica::RaftGroup* const parent =
      split != nullptr && split->child == group.id() ? host_.group(split->parent) : nullptr;
  if (parent != nullptr && core.is_leader() && core.term() < parent->core().term())
    world_.model.fail(fmt::format("{} leads Raft group {} with a lower leader epoch than its parent's",
                                  host_.name(), group.id().value()));
  if (!group.has_consistent_branches())
    world_.model.fail(
        fmt::format("{} has lost the end numbers of Raft group {}", host_.name(), group.id().value()));
  if (!core.is_leader()) return;
  for (const NodeId learner : seen.members.learners) {
    if (seen.led == core.term() && core.configuration().is_voter(learner) &&
        !world_.model.was_durable(group.id(), learner, seen.members_index))
      world_.model.fail(fmt::format("{} promotes node {} in Raft group {} before it has caught up",
                                    host_.name(), learner.value(), group.id().value()));
  }
  seen.members_index = core.configurations().current_index();
  if (seen.led != core.term()) {
    seen.placement_at_election = newest;
  } else if (!has_same_nodes(core.configuration(), seen.members) && since < seen.placement_at_election) {
    world_.model.fail(fmt::format("{} changes the members of Raft group {} by an outdated placement",
                                  host_.name(), group.id().value()));
  }
  // The child of a split has a placement even if it is on all nodes, of which the operator may leave one.
  const bool may_shrink =
      world_.scenario.nodes_change && world_.scenario.move_every == 0 && !world_.scenario.scaled();
  if (newest > Index(0) && group.leading() && !may_shrink)
    world_.model.committed_members(group.id(), core.commit_index(),
                                   core.configurations().in_force_at(core.commit_index()));
}

}  // namespace esc::escsim
