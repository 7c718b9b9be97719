#include "esc/catalog/planner.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "esc/base/quantity.h"
#include "esc/catalog/node_settings.h"
#include "esc/catalog/placement.h"
#include "esc/catalog/replication_factor.h"
#include "esc/catalog/splits.h"
#include "leader_search.h"
#include "load_search.h"

namespace esc::catalog {
namespace {

constexpr std::size_t kReplicasPerCoreMax = 16;
constexpr std::uint8_t kBusyPercent = 70;
constexpr std::uint64_t kGroupsPerDiskMin = 8;
// A manual move stays, and a stalled node is avoided, for this many times NodeOptions::balance_delay.
constexpr std::int64_t kRestDelays = 6;
constexpr Nanos kSizesSettle = 2 * kSecond;
// A healthy copy shows no progress until the leader has reconnected and the target has sent its next report.
constexpr Nanos kStallMin = 3 * kSecond;

std::string named(const NodeLoad& node) {
  return "node " + std::to_string(node.id.value());
}

std::string named(const GroupLoad& group) {
  return "Raft group " + std::to_string(group.id.value());
}

bool has_busy_core(const NodeReport& report) {
  return report.load_percent.size() > 1 && std::ranges::max(report.load_percent) > kBusyPercent;
}

// Removes the nodes that the Raft group needs least, until it has the wanted number.
void drop_surplus(GroupLoad& group) {
  const auto rank = [&](const NodeLoad* node) {
    return std::tuple(!group.has_voter(*node), !node->usable(), group.in_rack_of(*node),
                      group.has_weight() ? node->load : node->id.value());
  };
  while (group.nodes.size() > group.wanted)
    group.nodes.erase(std::ranges::max_element(group.nodes, {}, rank));
}

}  // namespace

// Each rule returns true if it has a step, or if the rules after it must wait.
class Planner::Pass {
 public:
  Pass(Planner& planner, const PlannerInput& input)
      : planner_(planner),
        input_(input),
        catalog_(input.catalog),
        factor_(replication_factor(input.catalog)) {}

  Plan run() {
    if (!adopt_factor() && has_work() && !lacks_a_group()) {
      load_cluster();
      (void)(limit_voters() || repair() || drain() || redirect() || waits() || improve());
    }
    planner_.since_ = std::move(seen_);
    return std::move(plan_);
  }

 private:
  bool improve() {
    if (split_by_factor()) return true;
    if (!input_.options.balances) return adjust_counts();
    return split_for_nodes() || adjust_counts() || spread_over_racks() || even_out() || split_overloaded();
  }

  // --- helpers ---

  [[nodiscard]] bool is_injected(InjectedBug bug) const { return input_.options.catalog_bug == bug; }

  bool wait_for(std::string text) {
    if (plan_.activity.empty()) plan_.activity = std::move(text);
    return true;
  }

  bool submit(CatalogRequest::Asked step, std::string text) {
    plan_.step = std::move(step);
    plan_.activity = std::move(text);
    return true;
  }

  // Submits the nodes that `group` now has.
  bool submit_move(const GroupLoad& group, MoveReason reason) {
    MoveReplicas move{.group = group.id, .reason = reason};
    std::string ids;
    for (const NodeLoad* const node : group.nodes) {
      move.nodes.push_back(node->id);
      ids += (ids.empty() ? "" : ",") + std::to_string(node->id.value());
    }
    return submit(std::move(move),
                  named(group) + " moves to nodes " + ids + " (" + std::string(to_string(reason)) + ")");
  }

  bool submit_move(const Transfer& move, MoveReason reason) {
    std::ranges::replace(move.group->nodes, move.from, move.to);
    return submit_move(*move.group, reason);
  }

  // Returns true if every pass has seen the condition for long enough.
  bool has_lasted(Condition condition, std::uint64_t instance, Nanos at_least = 0) {
    const auto known = planner_.since_.find({condition, instance});
    const Nanos since = seen_[{condition, instance}] =
        known == planner_.since_.end() ? input_.now : known->second;
    return input_.now - since >= std::max(input_.options.balance_delay, at_least);
  }

  [[nodiscard]] bool rests(const GroupLoad& group) const {
    return group.placement != nullptr && group.placement->reason == MoveReason::manual &&
           group.placement->moved_at != 0 &&
           input_.time - group.placement->moved_at <
               kRestDelays * (input_.options.balance_delay / kMillisecond);
  }

  [[nodiscard]] bool may_move(const GroupLoad& group) const {
    return group.led != nullptr && (catalog_.split() == nullptr || catalog_.split()->parent != group.id);
  }

  // --- preparation ---

  // A new cluster of more than seven nodes cannot wait for all reports, because some nodes get the catalog
  // only after the first move.
  bool adopt_factor() {
    std::set<std::size_t> in_files;
    for (const auto& [node, report] : input_.reports) in_files.insert(report.file_factor);
    if (factor_ != 0 || in_files.empty() || *in_files.rbegin() == 0) return false;
    const std::size_t nodes = listed_nodes(catalog_, input_.options).size();
    if (input_.reports.size() < (catalog_.placements().empty() ? std::min(nodes, kReplicasMax) : nodes)) {
      wait_for("the replication factor of the configuration files takes effect when all nodes are up");
      return false;
    }
    const std::string value = std::to_string(*in_files.rbegin());
    std::string problem =
        in_files.size() > 1
            ? "topics.default_replication_factor differs between the configuration files; make it "
              "equal, or run esctl balance --replicas " +
                  value
            : factor_problem(catalog_, input_.options, *in_files.rbegin(), /*may_reduce=*/false);
    if (!problem.empty()) {
      plan_.obstacles.insert(std::move(problem));
      return false;
    }
    const ConfigChange change{.key = std::string(kReplicationFactorKey), .value = value};
    return submit(ConfigureOwner{settings_of_all_nodes(), {.changes = {change}}},
                  "the cluster takes the replication factor " + value + " from the configuration files");
  }

  [[nodiscard]] bool has_work() const {
    return factor_ != 0 ||
           std::ranges::any_of(input_.reports, [](const auto& entry) { return has_busy_core(entry.second); });
  }

  // After a forced reconfiguration of Raft group 0, the nodes may have data that the catalog does not know.
  bool lacks_a_group() {
    const RaftGroupId next(group_count(catalog_, input_.options).groups);
    if (newest_report(input_.reports, next) == nullptr) return false;
    plan_.obstacles.insert("the cluster metadata has lost Raft group " + std::to_string(next.value()) +
                           "; repeat the split that created it with esctl cluster split");
    return true;
  }

  void load_cluster() {
    if (!planner_.split_seen_at_ || catalog_.split() != nullptr) planner_.split_seen_at_ = input_.now;
    cluster_.emplace(catalog_, input_.options, input_.reports);
    for (auto& [id, node] : cluster_->nodes()) {
      if (is_injected(InjectedBug::racks_ignored)) node.rack = id;
      if (is_injected(InjectedBug::free_space_ignored)) node.free_bytes = INT64_MAX;
      if (factor_ != 0 && node.stays && node.report == nullptr &&
          (has_lasted(Condition::node_down, id.value()) || is_injected(InjectedBug::repair_without_delay)))
        failed_.push_back(&node);
    }
    for (GroupLoad& group : groups()) {
      group.rests = rests(group);
      group.keeps_leader = group.rests || is_on_all_nodes(catalog_, group.id) ||
                           catalog_.leader_preference(group.id) != nullptr;
      const bool lags =
          group.led != nullptr && !group.moving() && group.led->in_sync.size() < group.nodes.size();
      if (lags && has_lasted(Condition::replica_lags, group.id.value())) lagging_.insert(group.id);
    }
    if (factor_ != 0) find_stalled_nodes();
  }

  // A copy may wait for the others, so the copies count as stalled only if none of them advances.
  void find_stalled_nodes() {
    std::uint64_t progress = 0;
    for (const GroupLoad& group : groups()) {
      if (group.receiver() != nullptr) progress += group.placement->since.value() + copied(group);
    }
    if (progress != 0 && has_lasted(Condition::copies_stalled, progress, kStallMin)) {
      for (const GroupLoad& group : groups()) {
        if (const NodeLoad* const node = group.receiver()) planner_.stalled_at_[node->id] = input_.now;
      }
    }
    std::erase_if(planner_.stalled_at_, [this](const auto& entry) {
      return !input_.reports.contains(entry.first) ||
             (input_.now - entry.second) / kRestDelays >= input_.options.balance_delay;
    });
    for (NodeLoad* const node : cluster_->usable()) {
      node->stalls = planner_.stalled_at_.contains(node->id);
      if (node->stalls)
        plan_.obstacles.insert("copies to " + named(*node) +
                               " have stalled; check its disk, network and server log, then restart it");
    }
  }

  static std::uint64_t copied(const GroupLoad& group) {
    std::uint64_t bytes = 0;
    for (const NodeLoad* const node : group.nodes) {
      const ReportedReplica* const copy = node->replica_of(group.id);
      if (copy != nullptr && !group.has_voter(*node)) bytes += copy->bytes;
    }
    return bytes;
  }

  std::vector<GroupLoad>& groups() { return cluster_->groups(); }

  // --- rules that always apply ---

  // In a new cluster of more than seven nodes, the other nodes cannot become voters.
  bool limit_voters() {
    for (GroupLoad& group : groups()) {
      if (group.nodes.size() <= kReplicasMax || group.wanted > kReplicasMax || !may_move(group)) continue;
      drop_surplus(group);
      return submit_move(group, MoveReason::factor);
    }
    return false;
  }

  // Returns false if no node can take the replica.
  bool move_away(GroupLoad& group, NodeLoad* node, MoveReason reason) {
    if (group.nodes.size() > group.wanted) {
      std::erase(group.nodes, node);
      drop_surplus(group);
      return submit_move(group, reason);
    }
    NodeLoad* const target = cluster_->choose_target(group, node);
    return target != nullptr && submit_move({&group, node, target}, reason);
  }

  // A rack usually fails for lack of power or network, so its data will return.
  bool rack_is_down(const NodeLoad& of) {
    std::size_t down = 0;
    for (const auto& [id, node] : cluster_->nodes()) {
      if (node.rack != of.rack) continue;
      if (node.report != nullptr) return false;
      ++down;
    }
    return down > 1 && !is_injected(InjectedBug::failed_rack_replaced);
  }

  bool repair() {
    if (is_injected(InjectedBug::failed_node_kept)) return false;
    for (NodeLoad* const node : failed_) {
      if (node->replicas == 0) {
        plan_.obstacles.insert(named(*node) +
                               " is down and has no replicas; start it, or run esctl node remove");
      } else if (rack_is_down(*node)) {
        plan_.obstacles.insert("all nodes in the rack of node " + std::to_string(node->rack.value()) +
                               " are down; start them, or run esctl node remove to rebuild their replicas");
      } else if (evacuate(node, MoveReason::repair)) {
        return true;
      }
    }
    return false;
  }

  bool drain() {
    if (is_injected(InjectedBug::drained_node_kept)) return false;
    return std::ranges::any_of(cluster_->nodes(), [this](auto& entry) {
      return !entry.second.stays && evacuate(&entry.second, MoveReason::decommission);
    });
  }

  // A working replica stays until the running move of its Raft group has ended.
  bool evacuate(NodeLoad* node, MoveReason reason) {
    for (GroupLoad& group : groups()) {
      if (!group.is_on(*node) || !may_move(group) ||
          (group.moving() && node->report != nullptr && group.has_voter(*node)))
        continue;
      if (move_away(group, node, reason)) return true;
      const bool has_spare =
          std::ranges::any_of(cluster_->usable(), [&](const NodeLoad* each) { return !group.is_on(*each); });
      plan_.obstacles.insert((has_spare ? "no node has the disk space for the replicas of "
                                        : "no further node is up to take the replicas of ") +
                             named(*node) +
                             (node->report == nullptr ? "; start that node, or add one" : "; add a node"));
    }
    return false;
  }

  bool redirect() {
    if (is_injected(InjectedBug::stalled_copy_kept)) return false;
    for (GroupLoad& group : groups()) {
      NodeLoad* const node = may_move(group) ? group.receiver() : nullptr;
      if (node == nullptr || !node->stalls) continue;
      const NodeLoad* const target = cluster_->choose_target(group, node);
      if (target != nullptr && (!target->stalls || group.has_voter(*target)))
        return move_away(group, node, MoveReason::stalled);
    }
    return false;
  }

  // The remaining rules need a complete view of the cluster.
  bool waits() {
    bool must_wait = false;
    for (const auto& [id, node] : cluster_->nodes()) {
      if (node.stays && node.report == nullptr && factor_ != 0 && std::ranges::count(failed_, &node) == 0) {
        wait_for(named(node) + " is down, and counts as failed after " +
                 format_duration(input_.options.balance_delay / kMillisecond, kMillisecond));
      }
      if (!node.stays) wait_for(named(node) + " is being decommissioned");
      must_wait = must_wait || !node.stays || (node.report == nullptr && node.replicas > 0);
    }
    if (const Split* const split = catalog_.split())
      must_wait = wait_for(named(groups()[split->parent.value()]) + " is being split");
    for (const GroupLoad& group : groups()) {
      if (group.led == nullptr)
        must_wait = wait_for(named(group) + " has no leader; see esctl cluster status");
      if (group.moving()) wait_for(named(group) + " is moving");
      must_wait = must_wait || (group.moving() && group.receiver() == nullptr);  // the move is about to end
    }
    return must_wait;
  }

  // --- rules that balance=off disables, except for those that add missing replicas ---

  bool split(const GroupLoad& group, std::string_view why, SplitRaftGroup request = {}) {
    if (group.moving()) return false;
    const auto is_full = [](const NodeLoad* node) {
      return node->replicas >=
             kReplicasPerCoreMax * std::max<std::size_t>(node->report->load_percent.size(), 1);
    };
    if (const auto full = std::ranges::find_if(group.nodes, is_full); full != group.nodes.end()) {
      blocked_split_ = named(group) + " cannot be split, because " + named(**full) + " has " +
                       std::to_string(kReplicasPerCoreMax) + " replicas per data core; add nodes";
      return false;
    }
    request.parent = group.id;
    request.child = RaftGroupId(static_cast<std::uint32_t>(groups().size()));
    const auto command = begin_split(catalog_, input_.options, input_.reports, request);
    if (command) return submit(std::move(request), named(group) + " splits, because " + std::string(why));
    std::string problem = named(group) + " cannot be split: " + command.error().message;
    if (command.error().code == Errc::busy && !lagging_.contains(group.id))
      return wait_for(std::move(problem));
    blocked_split_ = std::move(problem);
    return false;
  }

  // Returns the topics with a partition in the Raft group that can leave it and that `selects` accepts.
  std::vector<std::string> topics_in(const GroupLoad& group, const auto& selects) const {
    std::vector<std::string> topics;
    for (const auto& [name, topic] : catalog_.topics()) {
      if (!is_internal_topic(name) && selects(topic) &&
          std::ranges::count(topic.partitions, group.id, &PartitionAssignment::group) > 0)
        topics.push_back(name);
    }
    return topics;
  }

  // If the split is impossible, the whole Raft group gets the higher replication factor.
  bool split_by_factor() {
    if (staying_count(catalog_, input_.options) <= settings::kFactorMin) return false;
    const auto differs = [this](const Topic& topic) {
      return topic_factor(catalog_, topic.overrides) != factor_;
    };
    return std::ranges::any_of(groups(), [&](const GroupLoad& group) {
      return !group.moving() && factors_in(catalog_, input_.options, group.id).size() > 1 &&
             split(group, "its topics have different replication factors",
                   {.topics = topics_in(group, differs)});
    });
  }

  [[nodiscard]] bool has_spare_nodes() const { return factor_ != 0 && cluster_->usable().size() > factor_; }

  // Splits come before moves, so that only the parts that must move are copied.
  bool split_for_nodes() {
    if (!has_spare_nodes()) return false;
    for (const GroupLoad& group : groups()) {
      if (!group.reserved || group.partitions == 0) continue;
      std::vector<std::string> topics = topics_in(group, [](const Topic&) { return true; });
      if (split(group, "it is reserved for coordinators", {.topics = std::move(topics)})) return true;
    }
    if (std::cmp_greater_equal(std::ranges::count_if(groups(), &GroupLoad::has_weight),
                               cluster_->usable().size()) ||
        is_injected(InjectedBug::too_few_raft_groups))
      return false;
    if (sizes_are_outdated()) return true;
    // A moving Raft group is worth waiting for if it is much larger than the others.
    const auto rank = [](const GroupLoad& group) {
      return std::pair(group.partitions > 1, group.weight() * (group.moving() ? 0.6 : 1));
    };
    const GroupLoad& largest = *std::ranges::max_element(groups(), {}, rank);
    double all = 0;
    for (const GroupLoad& group : groups()) all += group.weight();
    const double parts =
        largest.weight() * static_cast<double>(cluster_->usable().size()) / std::max(all, 1.0);
    // With fewer partitions than parts, the child could get none.
    const auto bounded = std::min(static_cast<std::uint32_t>(std::lround(parts)), largest.partitions);
    return split(largest, "each node needs a Raft group to lead", {.parts = std::max(bounded, 2U)});
  }

  // Small sizes have little influence on the weights.
  bool sizes_are_outdated() {
    const auto is_large = [](const GroupLoad& group) { return std::cmp_greater(group.bytes, kGiB / 16); };
    return input_.now - planner_.split_seen_at_.value_or(0) < kSizesSettle &&
           std::ranges::any_of(groups(), is_large) && wait_for("the nodes are measuring their Raft groups");
  }

  bool adjust_counts() {
    for (GroupLoad& group : groups()) {
      if (group.nodes.size() == group.wanted || group.moving()) continue;
      const std::size_t promised = highest_factor_in(catalog_, input_.options, group.id);
      if (!input_.options.balances && group.nodes.size() >= std::min(group.wanted, promised)) continue;
      if (sizes_are_outdated()) return true;
      GroupLoad changed = group;
      drop_surplus(changed);
      while (changed.nodes.size() < changed.wanted) {
        NodeLoad* const target = cluster_->choose_target(changed, nullptr);
        if (target == nullptr) break;
        changed.nodes.push_back(target);
      }
      if (changed.nodes.size() == changed.wanted) return submit_move(changed, MoveReason::factor);
      if (cluster_->usable().size() >= group.wanted)
        plan_.obstacles.insert("too few nodes have disk space for " + std::to_string(group.wanted) +
                               " replicas of " + named(group) + "; add a node, or delete data");
    }
    return false;
  }

  bool spread_over_racks() {
    for (GroupLoad& group : groups()) {
      if (factor_ == 0 || group.moving() || group.rests) continue;
      NodeLoad* const crowded = std::ranges::max(group.nodes, {}, [&](const NodeLoad* node) {
        return std::pair(group.in_rack_of(*node), node->load);
      });
      NodeLoad* const target = cluster_->choose_target(group, crowded);
      if (target == nullptr || target->stalls ||
          group.in_rack_of(*target, crowded) >= group.in_rack_of(*crowded, crowded))
        continue;
      return submit_move({&group, crowded, target}, MoveReason::rack);
    }
    return false;
  }

  bool even_out() {
    if (factor_ == 0 || is_injected(InjectedBug::load_ignored)) return false;
    if (sizes_are_outdated()) return true;
    const LoadFindings found = even_out_load(*cluster_);
    if (found.move) return submit_move(*found.move, MoveReason::balance);
    if (std::ranges::any_of(groups(), &GroupLoad::moving)) return true;
    if (const GroupLoad* const group = found.delayed) {
      wait_for(named(*group) + (group->rests ? " stays for a while after a manual move"
                                             : " waits for the deletion of a former replica"));
      if (!group->rests) return true;
    } else {
      too_large_ = found.too_large;
    }
    if (is_injected(InjectedBug::leaders_ignored)) return false;
    if (const auto lead = even_out_leaders(*cluster_)) {
      std::iter_swap(lead->group->nodes.begin(), std::ranges::find(lead->group->nodes, lead->to));
      return submit_move(*lead->group, MoveReason::leader);
    }
    const auto move = move_for_leadership(*cluster_);
    return move && submit_move(*move, MoveReason::leader);
  }

  [[nodiscard]] bool exceeds_disks(const GroupLoad& group) const {
    if (is_injected(InjectedBug::large_group_kept)) return false;
    return has_spare_nodes() && std::ranges::any_of(cluster_->usable(), [&](const NodeLoad* node) {
             const std::uint64_t disk = node->report->data_disk.total_bytes;
             return disk > 0 && std::cmp_greater(group.bytes, disk / kGroupsPerDiskMin);
           });
  }

  [[nodiscard]] bool needs_another_core(const GroupLoad& group) const {
    if (is_injected(InjectedBug::busy_core_ignored)) return false;
    const NodeReport& report = *group.leader->report;
    const ReportedReplica* const replica = group.leader->replica_of(group.id);
    std::set<CoreId> used;
    for (const ReportedReplica& each : report.replicas) used.insert(each.core);
    return input_.options.automatic_group_count && replica != nullptr &&
           used.size() < report.load_percent.size() && replica->core.value() < report.load_percent.size() &&
           report.load_percent[replica->core.value()] > kBusyPercent;
  }

  bool split_overloaded() {
    for (const GroupLoad& group : groups()) {
      const auto splits_if = [&](bool holds, Condition condition, std::string_view why) {
        return holds && has_lasted(condition, group.id.value()) && split(group, why);
      };
      if (group.partitions > 1 &&
          (splits_if(exceeds_disks(group), Condition::group_large, "it is larger than an eighth of a disk") ||
           splits_if(&group == too_large_, Condition::group_uneven,
                     "it is too large to even out the disks") ||
           splits_if(needs_another_core(group), Condition::core_busy, "its core is busy")))
        return true;
    }
    // Moves may still make room, so the operator hears of this only at the end.
    if (!blocked_split_.empty()) plan_.obstacles.insert(blocked_split_);
    return false;
  }

  Planner& planner_;
  const PlannerInput& input_;
  const Catalog& catalog_;
  const std::size_t factor_;
  std::optional<ClusterLoad> cluster_;
  Watched seen_;
  NodeSet failed_;                 // the nodes that have been down for long enough
  std::set<RaftGroupId> lagging_;  // those with a replica that has been out of sync for long enough
  const GroupLoad* too_large_ = nullptr;
  std::string blocked_split_;
  Plan plan_;
};

Plan Planner::plan(const PlannerInput& input) {
  return Pass(*this, input).run();
}

std::string drain_problem(const Catalog& catalog, const NodeOptions& options, const ClusterReports& reports,
                          NodeId node) {
  const std::size_t factor = replication_factor(catalog);
  const std::size_t staying = staying_count(catalog, options);
  if (staying <= factor) {
    return "the replication factor is " + std::to_string(factor) +
           ", so the cluster needs that many nodes; first add one";
  }
  ClusterLoad cluster(catalog, options, reports);
  for (const GroupLoad& group : cluster.groups()) {
    if (const std::size_t own = highest_factor_in(catalog, options, group.id); staying <= own) {
      return "a topic has the replication factor " + std::to_string(own) +
             ", so the cluster needs that many nodes; first add one, or run esctl topic alter --replicas";
    }
  }
  NodeLoad& drained = cluster.nodes().at(node);
  drained.stays = false;
  for (GroupLoad& group : cluster.groups()) {
    const std::size_t needed = std::min(group.nodes.size(), staying > group.wanted ? group.wanted : factor);
    // A live replica does not leave while another one is down.
    const bool needs_all_up = drained.report != nullptr && group.is_on(drained);
    std::erase_if(group.nodes,
                  [&](const NodeLoad* each) { return needs_all_up ? !each->usable() : !each->stays; });
    while (group.nodes.size() < needed) {
      NodeLoad* const target = cluster.choose_target(group, nullptr);
      if (target == nullptr) {
        return "no other node is up and has disk space for " + named(group) +
               "; first start or add a node, or delete data";
      }
      group.nodes.push_back(target);
      target->load += group.weight_on(*target);
      target->free_bytes -= group.bytes;
    }
  }
  return {};
}

}  // namespace esc::catalog
