#include "node_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <future>
#include <set>

#include "canary.h"
#include "esc/base/wall_clock.h"
#include "esc/wire/api/describe_nodes.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/node_status.h"
#include "outcome.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kNodeTimeout = std::chrono::milliseconds(1000);
constexpr std::int8_t kReplicating = 1;             // raft::ProgressState::replicate
constexpr std::int64_t kHealthyEntriesBehind = 16;  // what is under way in a drill
constexpr std::int64_t kHealthyContactMs = 1000;

using Partitions = std::set<std::pair<std::string, std::int32_t>>;

Partitions without_leader(const wire::MetadataResponse& metadata) {
  Partitions partitions;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id < 0 && topic.name != kCanaryTopic)
        partitions.emplace(topic.name.value_or(""), partition.partition_index);
    }
  }
  return partitions;
}

// A node names no leader that it does not reach: one that another node names is there all the same.
std::int64_t count_without_leader(const wire::MetadataResponse& first, const ClusterReport& report,
                                  Deadline deadline) {
  Partitions all = without_leader(first);
  for (const NodeReport& node : report.nodes) {
    if (all.empty()) break;
    if (!node.answered() || node.address == report.reported_by) continue;
    auto client = connect_to(node.address, std::min(deadline, Clock::now() + kNodeTimeout));
    if (!client) continue;
    wire::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    const auto reply = client->call<wire::MetadataResponse>(request);
    if (!reply || reply->message.controller_id < 0) continue;
    const Partitions others = without_leader(reply->message);
    std::erase_if(all, [&](const auto& partition) { return !others.contains(partition); });
  }
  return static_cast<std::int64_t>(all.size());
}

// Metadata omits topics that the user may not describe, but NodeStatus reports the total. Uses the total from
// the same node, because an isolated node may still count deleted topics. Falls back to other nodes if that
// node has no topic metadata.
void count_hidden_topics(ClusterReport& report, std::int32_t asked) {
  const bool any_node = report.topics < 0;
  for (const NodeReport& node : report.nodes) {
    if (!any_node && node.id != asked) continue;
    if (node.status().topics <= report.topics) continue;
    report.topics = node.told->message.topics;
    report.partitions = report.without_leader = 0;
    for (const auto& group : node.told->message.groups) {
      const auto index = static_cast<std::size_t>(group.group_id);
      const bool led = std::ranges::any_of(report.nodes, [index](const NodeReport& each) {
        return index < each.groups.size() && each.groups[index].leader_id >= 0;
      });
      report.partitions += group.topic_partitions;
      if (!led) report.without_leader += group.topic_partitions;
    }
  }
}

struct Reported {
  ClusterReport report;
  std::int32_t by = -1;
};

// What this node knows of the cluster, and what every node that it names says of itself.
Result<Reported> ask_for_report(Client& client, Deadline deadline) {
  wire::MetadataRequest all;
  all.allow_auto_topic_creation = false;
  Reported told;
  ClusterReport& report = told.report;
  auto metadata = client.call<wire::MetadataResponse>(all);
  if (!metadata && metadata.error().code != Errc::closed) return std::unexpected(metadata.error());
  if (!metadata) {
    // A node that has found no majority since its start tells nobody of topics, but of the nodes.
    auto again = connect_to(client.address(), deadline);
    if (!again) return std::unexpected(metadata.error());
    client = std::move(*again);
    metadata = metadata_of(client, {});
    if (!metadata) return std::unexpected(metadata.error());
    report.topics = report.partitions = report.without_leader = -1;
  }
  report.reported_by = client.address();
  report.cluster_id = metadata->message.cluster_id.value_or("");
  report.controller = metadata->message.controller_id;
  for (const auto& topic : metadata->message.topics) {
    if (topic.name == kCanaryTopic) continue;
    ++report.topics;
    report.partitions += static_cast<std::int64_t>(topic.partitions.size());
  }
  // Metadata leave out nodes that are gone.
  const auto nodes = client.call<wire::DescribeNodesResponse>(wire::DescribeNodesRequest{});
  if (!nodes) return std::unexpected(nodes.error());
  if (nodes->message.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot list the nodes", nodes->message.error_code, ""));
  told.by = nodes->message.node_id;
  std::vector<std::future<NodeReport>> running;
  for (const auto& node : nodes->message.nodes) {
    running.push_back(std::async(std::launch::async, &report_node, node.node_id,
                                 client::address_text(node.host, node.port), deadline, ClusterAccess()));
  }
  for (auto& each : running) report.nodes.push_back(each.get());
  std::ranges::sort(report.nodes, {}, &NodeReport::id);
  if (report.topics >= 0) report.without_leader = count_without_leader(metadata->message, report, deadline);
  count_hidden_topics(report, told.by);
  return told;
}

// A single node is a member without saying so.
bool counts(const GroupReport& group, std::int32_t node) {
  return group.voters.empty() || std::ranges::find(group.voters, node) != group.voters.end();
}

bool lists_node(Client& client, std::int32_t node) {
  const auto reply = client.call<wire::DescribeNodesResponse>(wire::DescribeNodesRequest{});
  return reply &&
         std::ranges::count(reply->message.nodes, node, &wire::DescribeNodesResponse::Node::node_id) > 0;
}

NodeReport query_node(std::int32_t id, const std::string& address, const wire::NodeStatusRequest& request,
                      Deadline deadline, ClusterAccess access = {}) {
  NodeReport node{.id = id, .address = address};
  auto client = connect_to(address, deadline, access);
  if (!client) {
    node.failure = client.error().message;
    return node;
  }
  auto reply = client->call<wire::NodeStatusResponse>(request);
  if (!reply) {
    node.failure = reply.error().message;
    return node;
  }
  node.heard_ms = wall_ms();
  node.groups = reply->message.groups;
  node.told = std::make_shared<const Reply<wire::NodeStatusResponse>>(std::move(*reply));
  return node;
}

}  // namespace

NodeReport report_node(std::int32_t id, const std::string& address, Deadline deadline, ClusterAccess access) {
  return query_node(id, address, {}, std::min(deadline, Clock::now() + kNodeTimeout), access);
}

std::vector<NodeReport> query_nodes(const ClusterReport& cluster, const wire::NodeStatusRequest& request,
                                    Deadline deadline) {
  std::vector<std::future<NodeReport>> running;
  for (const NodeReport& node : cluster.nodes) {
    running.push_back(std::async(std::launch::async, [&node, &request, deadline] {
      return node.answered() ? query_node(node.id, node.address, request, deadline) : node;
    }));
  }
  std::vector<NodeReport> nodes;
  for (auto& each : running) nodes.push_back(each.get());
  return nodes;
}

std::size_t ClusterReport::groups() const {
  return client::started_groups(responses_of(nodes));
}

std::size_t ClusterReport::groups_wanted() const {
  std::size_t count = groups();
  for (const NodeReport& node : nodes)
    count = std::max(count, static_cast<std::size_t>(std::max(node.status().cluster_groups, 0)));
  return count;
}

std::string ClusterReport::groups_to_do() const {
  const std::size_t wanted = groups_wanted();
  if (wanted == groups()) return {};
  std::vector<std::int32_t> lacking;
  for (const NodeReport& node : nodes) {
    if (node.groups.size() < wanted) lacking.push_back(node.id);
  }
  if (lacking.empty())
    return fmt::format("All nodes have opened {} Raft groups. The new Raft groups are starting.", wanted);
  return fmt::format(
      "{} of {} Raft groups cannot start until every node has opened them. Check that node{} {} {} up, and "
      "look for raft_groups_not_opened in the server log.",
      wanted - groups(), wanted, lacking.size() == 1 ? "" : "s", fmt::join(lacking, ", "),
      lacking.size() == 1 ? "is" : "are");
}

std::int64_t ClusterReport::groups_led(std::int32_t node) const {
  std::int64_t count = 0;
  for (std::size_t group = 0; group < groups(); ++group) {
    const NodeReport* leader = leader_of(group);
    count += leader != nullptr && leader->id == node ? 1 : 0;
  }
  return count;
}

const wire::NodeStatusResponse* ClusterReport::controller_status() const {
  return client::leader_status(responses_of(nodes), 0);
}

const NodeReport* ClusterReport::leader_of(std::size_t group) const {
  const wire::NodeStatusResponse* const leader = client::leader_status(responses_of(nodes), group);
  const auto found = std::ranges::find(nodes, leader, [](const NodeReport& node) { return &node.status(); });
  return found == nodes.end() ? nullptr : &*found;
}

const NodeReport* ClusterReport::newest_of(std::size_t group) const {
  const NodeReport* newest = nullptr;
  for (const NodeReport& node : nodes) {
    if (group >= node.groups.size() || !node.groups[group].has_started() || node.groups[group].absent)
      continue;
    if (newest == nullptr || node.groups[group].last_index > newest->groups[group].last_index) newest = &node;
  }
  return newest;
}

Result<ClusterReport> report_cluster(const Bootstrap& bootstrap, Deadline deadline) {
  auto client = connect_any(bootstrap, deadline);
  if (!client) return std::unexpected(client.error());
  auto told = ask_for_report(*client, deadline);
  if (!told) return std::unexpected(told.error());
  const NodeReport* const evaluate = told->report.leader_of(0);
  if (evaluate == nullptr || evaluate->id == told->by || counts(evaluate->groups[0], told->by))
    return std::move(told->report);
  auto leader = connect_to(evaluate->address, deadline);
  // A moved Raft group 0 also omits nodes that are still in the cluster.
  if (leader && !evaluate->groups[0].placed_nodes.empty() && lists_node(*leader, told->by))
    return std::move(told->report);
  auto better = leader ? ask_for_report(*leader, deadline) : std::unexpected(leader.error());
  if (!better) return std::move(told->report);
  if (std::ranges::find(better->report.nodes, told->by, &NodeReport::id) == better->report.nodes.end())
    better->report.unexpected_node_id = told->by;
  return std::move(better->report);
}

std::vector<client::NodeReport> responses_of(const std::vector<NodeReport>& nodes) {
  std::vector<client::NodeReport> responses;
  for (const NodeReport& node : nodes) {
    responses.push_back({.id = node.id,
                         .status = node.told == nullptr ? nullptr : &node.told->message,
                         .failure = node.failure.substr(0, node.failure.find(". ")),
                         .heard_ms = node.heard_ms});
  }
  return responses;
}

std::string missing_nodes_text(const client::MissingNodes& missing) {
  std::string text;
  for (const auto& [node, reason] : missing)
    text += fmt::format("The requests of node {} are missing: {}.\n", node, reason);
  return text;
}

client::Health evaluate(const ClusterReport& report) {
  return client::evaluate_health(responses_of(report.nodes));
}

bool caught_up(const ClusterReport& report) {
  if (!std::ranges::all_of(report.nodes, &NodeReport::answered)) return false;
  for (std::size_t group = 0; group < report.groups(); ++group) {
    const NodeReport* leader = report.leader_of(group);
    if (leader == nullptr || !leader->groups[group].serving) return false;
    const GroupReport& lead = leader->groups[group];
    const std::size_t replicas = lead.placed_nodes.empty() ? report.nodes.size() : lead.placed_nodes.size();
    if (lead.peers.size() + 1 != replicas) return false;
    for (const PeerReport& peer : lead.peers) {
      if (peer.state != kReplicating || peer.match_index + kHealthyEntriesBehind < lead.last_index)
        return false;
      if (peer.last_contact_ms < 0 || peer.last_contact_ms > kHealthyContactMs) return false;
    }
  }
  return report.groups() > 0;
}

}  // namespace esc::esctl
