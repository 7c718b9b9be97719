#include "cluster_load.h"

#include <tuple>

#include "esc/catalog/placement.h"
#include "esc/catalog/replication_factor.h"
#include "esc/catalog/splits.h"

namespace esc::catalog {

const ReportedReplica* NodeLoad::replica_of(RaftGroupId group) const {
  if (report == nullptr) return nullptr;
  const auto found = std::ranges::find(report->replicas, group, &ReportedReplica::group);
  return found == report->replicas.end() ? nullptr : &*found;
}

bool GroupLoad::has_voter(const NodeLoad& node) const {
  return led != nullptr && std::ranges::any_of(led->members, [&](const ReportedMember& member) {
           return member.node == node.id && member.voter;
         });
}

NodeLoad* GroupLoad::receiver() const {
  const auto found = std::ranges::find_if(nodes, [this](const NodeLoad* node) { return !has_voter(*node); });
  return moving() && led != nullptr && found != nodes.end() ? *found : nullptr;
}

// A small Raft group may use a disk that is nearly full of other files.
bool GroupLoad::fits_on(const NodeLoad& node) const {
  const auto total = static_cast<std::int64_t>(node.report->data_disk.total_bytes);
  return total == 0 || has_voter(node) ||
         node.free_bytes >=
             bytes + std::min(total / 10, static_cast<std::int64_t>(kSplitFreeBytesMin) + bytes);
}

std::ptrdiff_t GroupLoad::in_rack_of(const NodeLoad& node, const NodeLoad* ignored) const {
  return std::ranges::count_if(
      nodes, [&](const NodeLoad* each) { return each != ignored && each->rack == node.rack; });
}

bool Transfer::can_move() const {
  return !to->stalls && !group->is_on(*to) && group->fits_on(*to) &&
         group->in_rack_of(*to, from) <= group->in_rack_of(*from, from);
}

double Transfer::load_gain() const {
  const double leaves = group->weight_on(*from);
  const double arrives = group->weight_on(*to);
  return leaves * (2 * from->load - leaves) - arrives * (2 * to->load + arrives);
}

ClusterLoad::ClusterLoad(const Catalog& catalog, const NodeOptions& options, const ClusterReports& reports) {
  add_nodes(catalog, options, reports);
  const RaftGroupId end = std::max(RaftGroupId(group_count(catalog, options).groups), catalog.groups_used());
  for (RaftGroupId id(0); id < end; ++id) add_group(catalog, options, id);
  add_reports();
  add_loads();
}

void ClusterLoad::add_nodes(const Catalog& catalog, const NodeOptions& options,
                            const ClusterReports& reports) {
  const std::vector<NodeRecord>& listed = listed_nodes(catalog, options);
  double disks = 0;
  for (const NodeRecord& record : listed) {
    const auto report = reports.find(record.node);
    NodeLoad& node = nodes_[record.node] = {
        .id = record.node,
        .rack = record.rack.empty() ? record.node
                                    : std::ranges::find(listed, record.rack, &NodeRecord::rack)->node,
        .report = report == reports.end() ? nullptr : &report->second,
        .stays = !record.leaving && !catalog.is_draining(record.node)};
    if (!node.usable()) continue;
    usable_.push_back(&node);
    node.free_bytes = static_cast<std::int64_t>(node.report->data_disk.free_bytes);
    disks += static_cast<double>(node.report->data_disk.total_bytes);
  }
  for (NodeLoad* const node : usable_) {
    if (const std::uint64_t total = node->report->data_disk.total_bytes; total > 0)
      node->scale = disks / static_cast<double>(usable_.size()) / static_cast<double>(total);
  }
}

void ClusterLoad::add_group(const Catalog& catalog, const NodeOptions& options, RaftGroupId id) {
  GroupLoad& group = groups_.emplace_back(GroupLoad{.id = id,
                                                    .placement = catalog.placement(id),
                                                    .partitions = catalog.contents(id).partitions,
                                                    .wanted = wanted_replicas(catalog, options, id),
                                                    .reserved = is_reserved(catalog, options, id)});
  for (const NodeId node : replicas_of(catalog, listed_nodes(catalog, options), id)) {
    // A placement that names a leaving or unlisted node needs a replacement for it.
    if (is_on_all_nodes(catalog, id) ? catalog.nodes().stays(node) : group.placement->includes(node))
      group.nodes.push_back(&nodes_.try_emplace(node, NodeLoad{.id = node, .rack = node}).first->second);
  }
  const std::size_t count = group.nodes.size();
  group.wanted = group.wanted == 0 ? count : std::max(group.wanted, std::min(count, kReplicasMin));
}

void ClusterLoad::add_reports() {
  for (auto& [id, node] : nodes_) {
    if (node.report == nullptr) continue;
    for (const LedGroup& led : node.report->led) {
      if (led.group.value() >= groups_.size()) continue;
      GroupLoad& group = groups_[led.group.value()];
      if (group.led != nullptr && group.led->term >= led.term) continue;
      group.led = &led;
      group.leader = &node;
    }
  }
  for (GroupLoad& group : groups_) {
    if (const ReportedReplica* const replica =
            group.led == nullptr ? nullptr : group.leader->replica_of(group.id))
      group.bytes = static_cast<std::int64_t>(replica->bytes);
  }
}

void ClusterLoad::add_loads() {
  const auto shares = [](const GroupLoad& group) {
    return group.has_weight() ? std::max(group.partitions, 1U) : 0;
  };
  double all_shares = 0;
  for (const GroupLoad& group : groups_) all_shares += shares(group);
  for (GroupLoad& group : groups_) {
    // All partitions together expect one GiB per node.
    group.expected_bytes =
        static_cast<double>(kGiB * nodes_.size()) * shares(group) / std::max(all_shares, 1.0);
    for (NodeLoad* const node : group.nodes) {
      node->load += group.weight_on(*node);
      ++node->replicas;
      if (!group.moving() || group.led == nullptr || group.has_voter(*node)) continue;
      const ReportedReplica* const copy = node->replica_of(group.id);
      node->free_bytes -= group.bytes - (copy == nullptr ? 0 : static_cast<std::int64_t>(copy->bytes));
      node->receives = group.leader->sends = true;
    }
  }
}

double ClusterLoad::mean_load() const {
  double mean = 0;
  for (const NodeLoad* const node : usable_) mean += node->load / static_cast<double>(usable_.size());
  return mean;
}

// A voter needs no copy. A former replica delays the move until its node has deleted it.
NodeLoad* ClusterLoad::choose_target(const GroupLoad& group, const NodeLoad* replaced) const {
  const auto rank = [&](const NodeLoad& node) {
    return std::tuple(node.stalls && !group.has_voter(node), group.in_rack_of(node, replaced),
                      !group.has_voter(node), node.replica_of(group.id) != nullptr,
                      group.has_weight() ? node.load + group.weight_on(node) : 0);
  };
  NodeLoad* best = nullptr;
  for (NodeLoad* const node : usable_) {
    if (node->stays && !group.is_on(*node) && group.fits_on(*node) &&
        (best == nullptr || rank(*node) < rank(*best)))
      best = node;
  }
  return best;
}

}  // namespace esc::catalog
