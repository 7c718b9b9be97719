// A cluster for tests of the planner. It has the real catalog and validation. Its Raft groups are only lists
// of voters, which take a placement at the next advance().
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <string>
#include <vector>

#include "esc/catalog/placement.h"
#include "esc/catalog/planner.h"
#include "esc/catalog/replication_factor.h"
#include "esc/catalog/splits.h"
#include "esc/catalog/validation.h"

namespace esc::catalog {

class PlannedCluster {
 public:
  using Code = wire::ErrorCode;
  using Nodes = std::vector<NodeId>;
  static constexpr std::uint64_t kDisk = 4096 * kGiB;

  struct Machine {
    std::uint64_t disk = kDisk;
    std::vector<std::uint8_t> load = {0, 0, 0, 0};  // by core
    std::uint8_t file_factor = 0;
    bool up = true;
    bool in_sync = true;
    bool receives = true;  // false stalls every copy to the node
  };

  // Node n is in rack n mod `racks`, or in none if that is 0.
  explicit PlannedCluster(std::uint32_t nodes, std::uint32_t racks = 0) : racks_(racks) {
    options.groups = 3;
    options.automatic_group_count = true;
    for (std::uint32_t i = 0; i < nodes; ++i) options.nodes.push_back(new_machine());
    for (RaftGroupId id(0); id.value() < options.groups; ++id) {
      voters_.push_back(placed(id));
      voters_.back().resize(std::min<std::size_t>(nodes, kReplicasMax));
    }
  }

  // --- operators ---

  Code submit(CatalogRequest::Asked asked) {
    CatalogRequest request{.asked = std::move(asked)};
    const ValidationContext context{.options = options,
                                    .file_options = options,
                                    .level = kFeatureLevelMin,
                                    .now = time(),
                                    .groups_in_use = groups(),
                                    .reports = [this] { return reports(); },
                                    .prng = prng_};
    if (const auto command = validate_request(context, catalog, request)) apply(*command);
    message = request.outcome.message;
    return request.outcome.code;
  }
  Code configure(std::vector<ConfigChange> changes) {
    return submit(ConfigureOwner{settings_of_all_nodes(), {.changes = std::move(changes)}});
  }
  Code set_factor(std::size_t factor) {
    return configure({{.key = std::string(kReplicationFactorKey), .value = std::to_string(factor)},
                      {.key = std::string(kReduceReplicasKey), .value = "true"}});
  }
  void create(const std::string& topic, std::int32_t partitions, std::uint64_t bytes_each = 0) {
    ASSERT_EQ(submit(CreateTopic{.topic = topic, .partitions = partitions}), Code::none) << message;
    for (const PartitionAssignment& partition : catalog.find(topic)->partitions)
      partition_bytes[partition.id] = bytes_each;
  }
  // Does what controller::NodeAdmin does. The same holds for drain().
  NodeId add_node() {
    while (const auto pin = pin_before_addition(catalog, options, groups(), time())) apply(*pin);
    EXPECT_EQ(addition_problem(catalog, options), "");
    NodeList list = nodes_of(catalog, options);
    list.nodes.push_back(new_machine());
    apply(command::SetNodes{list});
    return list.nodes.back().node;
  }
  std::string drain(NodeId node) {
    std::string problem = drain_problem(catalog, options, reports(), node);
    command::SetDraining command{catalog.draining()};
    command.nodes.insert(std::ranges::upper_bound(command.nodes, node), node);
    if (problem.empty()) apply(command);
    return problem;
  }

  // --- time ---

  // Submits steps until the planner has none. Returns its last plan.
  Plan plan() {
    for (int step = 0; step < 1000; ++step) {
      Plan next = planner_.plan({catalog, options, reports(), now_, time()});
      if (!next.step) return next;
      const Index before = catalog.applied();
      steps.push_back(next.activity);
      EXPECT_EQ(submit(*next.step), Code::none) << next.activity << ": " << message;
      if (catalog.applied() == before) break;
    }
    ADD_FAILURE() << "the planner does not stop: " << steps.back();
    return {};
  }
  void advance(Nanos duration = 3 * kSecond) {
    now_ += duration;
    for (const RaftGroupId id : groups()) {
      const auto joins = [&](NodeId node) {
        return has(id, node) || (machines[node].up && machines[node].receives);
      };
      const Nodes nodes = placed(id);
      if (nodes.size() > kReplicasMax || leader(id) == NodeId(0) || !std::ranges::all_of(nodes, joins))
        continue;
      for (const NodeId node : nodes) copied_bytes += has(id, node) ? 0 : bytes(id);
      voters_[id.value()] = nodes;
    }
    const ClusterReports reported = reports();
    while (const auto settled = settle_members(catalog, options, reported)) apply(*settled);
    if (const auto finished = finish_split(catalog, reported)) apply(*finished);
    NodeList list = nodes_of(catalog, options);
    const auto is_drained = [&](const NodeRecord& node) {
      return catalog.is_draining(node.node) && removal_problem(catalog, node.node).empty() &&
             groups_on(node.node) == 0;
    };
    if (std::erase_if(list.nodes, is_drained) > 0) apply(command::SetNodes{list});
  }
  // Runs until the catalog has not changed for two intervals of this length. Returns the last plan.
  Plan settle(Nanos interval = 3 * kSecond) {
    for (int round = 0, idle = 0; round < 5000 && !testing::Test::HasFailure(); ++round) {
      const Index before = catalog.applied();
      Plan last = plan();
      advance(idle > 0 ? interval : 3 * kSecond);
      idle = catalog.applied() == before ? idle + 1 : 0;
      if (idle == 3) return last;
    }
    ADD_FAILURE() << "the cluster does not settle";
    return {};
  }
  Plan settle_after_delay() { return settle(options.balance_delay); }

  // --- observation ---

  [[nodiscard]] std::vector<RaftGroupId> groups() const {
    std::vector<RaftGroupId> ids;
    for (RaftGroupId id(0); id.value() < voters_.size(); ++id) ids.push_back(id);
    return ids;
  }
  // The preferred leader is first.
  [[nodiscard]] Nodes placed(RaftGroupId id) const {
    return is_on_all_nodes(catalog, id) ? replicas_of(catalog, listed_nodes(catalog, options), id)
                                        : catalog.placement(id)->nodes;
  }
  // Returns the preferred leaders of the Raft groups that are not reserved for coordinators.
  [[nodiscard]] std::set<NodeId> leaders() const {
    std::set<NodeId> nodes;
    for (const RaftGroupId id : groups()) {
      if (!is_reserved(catalog, options, id)) nodes.insert(placed(id).front());
    }
    return nodes;
  }
  [[nodiscard]] bool has(RaftGroupId id, NodeId node) const {
    return std::ranges::count(voters_[id.value()], node) > 0;
  }
  [[nodiscard]] std::ptrdiff_t groups_on(NodeId node) const {
    return std::ranges::count_if(groups(), [&](RaftGroupId id) { return has(id, node); });
  }
  [[nodiscard]] std::uint64_t bytes(RaftGroupId id) const { return group_bytes()[id.value()]; }
  [[nodiscard]] std::uint64_t bytes_on(NodeId node) const {
    const std::vector<std::uint64_t> sizes = group_bytes();
    std::uint64_t sum = 0;
    for (const RaftGroupId id : groups()) sum += has(id, node) ? sizes[id.value()] : 0;
    return sum;
  }

  [[nodiscard]] ClusterReports reports() const {
    ClusterReports all;
    for (const NodeRecord& record : listed_nodes(catalog, options)) {
      const Machine& machine = machines.at(record.node);
      if (machine.up)
        all[record.node] = {.data_disk = {machine.disk, machine.disk},
                            .load_percent = machine.load,
                            .file_factor = machine.file_factor};
    }
    const std::vector<std::uint64_t> sizes = group_bytes();
    for (const RaftGroupId id : groups()) {
      LedGroup led{.group = id,
                   .term = Term(1),
                   .configuration_index = catalog.applied(),
                   .catalog_index = catalog.applied()};
      Nodes voters = voters_[id.value()];
      std::ranges::sort(voters);
      for (const NodeId node : voters) {
        led.members.push_back({node, node.value(), true});
        if (!all.contains(node)) continue;
        NodeReport& report = all[node];
        const CoreId core(static_cast<std::uint32_t>(report.replicas.size() % report.load_percent.size()));
        report.replicas.push_back({id, core, node.value(), sizes[id.value()]});
        report.data_disk.free_bytes -= std::min(report.data_disk.free_bytes, sizes[id.value()]);
        if (machines.at(node).in_sync) led.in_sync.push_back(node);
      }
      led.origin_settled = led.in_sync == voters;
      if (const NodeId node = leader(id); node != NodeId(0)) all[node].led.push_back(std::move(led));
    }
    return all;
  }

  NodeOptions options;
  Catalog catalog;
  std::map<NodeId, Machine> machines;
  std::map<PartitionId, std::uint64_t> partition_bytes;
  std::string message;             // of the last request
  std::vector<std::string> steps;  // all that the planner has made
  std::uint64_t copied_bytes = 0;

 private:
  [[nodiscard]] WallMs time() const { return now_ / kMillisecond; }

  NodeRecord new_machine() {
    const NodeId id(static_cast<std::uint32_t>(machines.size() + 1));
    machines[id] = {};
    return {.node = id, .rack = racks_ == 0 ? "" : std::to_string(id.value() % racks_)};
  }

  void apply(const CatalogCommand& command) {
    catalog.apply(catalog.applied().next(), encode(command));
    if (const auto* const split = std::get_if<command::BeginSplit>(&command))
      voters_.push_back(Nodes(voters_[split->split.parent.value()]));
  }

  [[nodiscard]] NodeId leader(RaftGroupId id) const {
    const Nodes& voters = voters_[id.value()];
    const auto is_up = [this](NodeId node) { return machines.at(node).up; };
    return 2 * std::ranges::count_if(voters, is_up) > std::ssize(voters)
               ? *std::ranges::find_if(voters, is_up)
               : NodeId(0);
  }

  [[nodiscard]] std::vector<std::uint64_t> group_bytes() const {
    std::vector<std::uint64_t> sums(voters_.size());
    for (const auto& [name, topic] : catalog.topics()) {
      for (const PartitionAssignment& partition : topic.partitions) {
        if (const auto known = partition_bytes.find(partition.id); known != partition_bytes.end())
          sums[partition.group.value()] += known->second;
      }
    }
    return sums;
  }

  std::uint32_t racks_;
  std::vector<Nodes> voters_;  // by Raft group
  Planner planner_;
  Prng prng_{1};
  Nanos now_ = kSecond;
};

}  // namespace esc::catalog
