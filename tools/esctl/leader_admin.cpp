// topic lead, cluster balance: which node leads.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "cluster_client.h"
#include "commands.h"
#include "esc/wire/api/alter_partition_reassignments.h"
#include "esc/wire/api/elect_leaders.h"
#include "json.h"
#include "outcome.h"
#include "terminal.h"

namespace esc::esctl {

namespace {

using wire::ErrorCode;
using Reassignment = wire::AlterPartitionReassignmentsRequest;

constexpr std::int8_t kPreferred = 0;

struct Wanted {
  std::vector<std::int32_t> partitions;
  std::vector<std::vector<std::int32_t>> replicas;  // of each of these partitions, with the new leader first
};

Result<Wanted> find_wanted(Client& client, const TopicLeadOptions& lead) {
  const auto reply = metadata_of(client, {&lead.topic, 1});
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.topics.size() != 1)
    return fail(Errc::corruption, "the response does not include the topic");
  const auto& found = reply->message.topics[0];
  if (found.error_code != ErrorCode::none)
    return std::unexpected(server_error(fmt::format("topic {}", lead.topic), found.error_code, ""));
  Wanted wanted;
  for (const auto& partition : found.partitions) {
    const std::int32_t index = partition.partition_index;
    if (!lead.partitions.empty() && std::ranges::find(lead.partitions, index) == lead.partitions.end())
      continue;
    wanted.partitions.push_back(index);
    wanted.replicas.emplace_back(partition.replica_nodes.begin(), partition.replica_nodes.end());
  }
  if (wanted.partitions.empty() ||
      (!lead.partitions.empty() && wanted.partitions.size() != lead.partitions.size()))
    return fail(Errc::not_found, fmt::format("no such partition: topic {} has {} partitions, numbered from 0",
                                             lead.topic, found.partitions.size()));
  const auto& brokers = reply->message.brokers;
  const bool is_listed =
      std::ranges::any_of(brokers, [&](const auto& broker) { return broker.node_id == lead.node; });
  for (std::size_t i = 0; i < wanted.replicas.size(); ++i) {
    std::vector<std::int32_t>& nodes = wanted.replicas[i];
    const auto node = std::ranges::find(nodes, lead.node);
    if (node == nodes.end() && is_listed)
      return fail(Errc::invalid_argument,
                  fmt::format("node {} has no replica of partition {}. Choose one of the nodes {}", lead.node,
                              wanted.partitions[i], fmt::join(nodes, ",")));
    if (node == nodes.end())
      return fail(Errc::not_found,
                  fmt::format("there is no node {}. To see all nodes, run esctl node list", lead.node));
    std::rotate(nodes.begin(), node, node + 1);
  }
  return wanted;
}

Status choose_leader(Client& client, const TopicLeadOptions& lead, const Wanted& wanted,
                     std::int32_t timeout_ms) {
  std::vector<Reassignment::Partition> partitions;
  for (std::size_t i = 0; i < wanted.partitions.size(); ++i)
    partitions.push_back(
        {.partition_index = wanted.partitions[i], .replicas = wire::Array<std::int32_t>(wanted.replicas[i])});
  const Reassignment::Topic topic{.name = lead.topic, .partitions = partitions};
  Reassignment request;
  request.timeout_ms = timeout_ms;
  request.topics = {&topic, 1};
  const auto reply = client.call<wire::AlterPartitionReassignmentsResponse>(request);
  if (!reply) return std::unexpected(reply.error());
  const auto& answer = reply->message;
  const std::string what = fmt::format("cannot set the preferred leader of topic {}", lead.topic);
  if (answer.error_code != ErrorCode::none)
    return std::unexpected(server_error(what, answer.error_code, answer.error_message.value_or("")));
  for (const auto& answered : answer.responses) {
    for (const auto& partition : answered.partitions) {
      if (partition.error_code != ErrorCode::none)
        return std::unexpected(
            server_error(what, partition.error_code, partition.error_message.value_or("")));
    }
  }
  return {};
}

// Waits for the elections. `topic` null: everywhere.
Status elect(Client& client, const wire::ElectLeadersRequest::Topic* topic, std::int32_t timeout_ms) {
  wire::ElectLeadersRequest request;
  request.election_type = kPreferred;
  if (topic != nullptr) request.topic_partitions = wire::Array<wire::ElectLeadersRequest::Topic>(topic, 1);
  request.timeout_ms = timeout_ms;
  const auto reply = client.call<wire::ElectLeadersResponse>(request);
  if (!reply) return std::unexpected(reply.error());
  std::map<std::string, std::size_t> failures;
  for (const auto& answered : reply->message.replica_election_results) {
    for (const auto& partition : answered.partition_result) {
      if (partition.error_code == ErrorCode::none || partition.error_code == ErrorCode::election_not_needed)
        continue;
      ++failures[std::string(partition.error_message.value_or(wire::to_string(partition.error_code)))];
    }
  }
  if (reply->message.error_code != ErrorCode::none)
    return std::unexpected(server_error("cannot elect leaders", reply->message.error_code, ""));
  if (failures.empty()) return {};
  const auto& [what, count] = *failures.begin();
  return fail(Errc::timeout,
              fmt::format("{} partition{} not moved: {}", count, count == 1 ? " was" : "s were", what));
}

}  // namespace

Status topic_lead(const Options& options, const TopicLeadOptions& lead) {
  auto client = connect_controller(options.addresses(), options.deadline());
  if (!client) return std::unexpected(client.error());
  const auto wanted = find_wanted(*client, lead);
  if (!wanted) return std::unexpected(wanted.error());
  if (Status status = choose_leader(*client, lead, *wanted, options.timeout_ms()); !status) return status;
  const wire::ElectLeadersRequest::Topic topic{.topic = lead.topic, .partitions = wanted->partitions};
  Progress progress;
  progress.say(fmt::format("Transferring leadership to node {} ...", lead.node));
  if (Status status = elect(*client, &topic, options.timeout_ms() / 2); !status) return status;
  progress.say("");
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("topic", lead.topic).set("leader", lead.node).set("partitions", json_array(wanted->partitions));
    fmt::print("{}\n", json.text());
  } else {
    fmt::print("Node {} leads {} partition{} of {}, and all other partitions in the same Raft groups.\n",
               lead.node, wanted->partitions.size(), wanted->partitions.size() == 1 ? "" : "s",
               shown(lead.topic));
  }
  return {};
}

Status cluster_balance(const Options& options) {
  auto client = connect_controller(options.addresses(), options.deadline());
  if (!client) return std::unexpected(client.error());
  Progress progress;
  progress.say("Transferring leadership ...");
  if (Status status = elect(*client, nullptr, options.timeout_ms() / 2); !status) return status;
  progress.say("");
  if (options.output == Output::json) {
    fmt::print("{}\n", Json::object().set("balanced", true).text());
  } else {
    fmt::print("Every Raft group is led by its preferred leader.\n");
  }
  return {};
}

}  // namespace esc::esctl
