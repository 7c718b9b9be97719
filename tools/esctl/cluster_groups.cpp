// cluster groups: how many Raft groups the cluster has, and more of them.
#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "cluster_client.h"
#include "commands.h"
#include "esc/wire/api/raise_groups.h"
#include "json.h"
#include "node_status.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

Status raise(const Options& options, std::int32_t groups, Deadline deadline) {
  auto client = connect_any(options.addresses(), deadline);
  if (!client) return std::unexpected(client.error());
  const auto reply = client->call<wire::RaiseGroupsResponse>(wire::RaiseGroupsRequest{.groups = groups});
  if (!reply) return std::unexpected(reply.error());
  const auto& said = reply->message;
  if (said.error_code == wire::ErrorCode::none) return {};
  return std::unexpected(
      server_error("cannot change the number of Raft groups", said.error_code, said.error_message));
}

// Returns true if every node has seen a leader of each of `groups` Raft groups.
bool have_leaders(const ClusterReport& report, std::int32_t groups) {
  return std::ranges::all_of(report.nodes, [groups](const NodeReport& node) {
    return std::ranges::count_if(node.groups,
                                 [](const GroupReport& group) { return group.elected_ms >= 0; }) >= groups;
  });
}

void print_json(const ClusterReport& report) {
  Json nodes = Json::array();
  for (const NodeReport& node : report.nodes) {
    Json json = Json::object();
    json.set("id", node.id).set("groups", node.answered() ? Json(node.groups.size()) : Json());
    nodes.push(json.set("leads", report.groups_led(node.id)));
  }
  Json json = Json::object();
  json.set("groups", report.groups_wanted()).set("serving", report.groups());
  fmt::print("{}\n", json.set("nodes", std::move(nodes)).set("to_do", report.groups_to_do()).text());
}

void print_text(const ClusterReport& report) {
  fmt::print("Raft groups: {} configured, {} in use.\n", report.groups_wanted(), report.groups());
  using enum Table::Align;
  Table table({{"NODE", right}, {"OPENED", right}, {"LEADS", right}});
  for (const NodeReport& node : report.nodes) {
    table.add({std::to_string(node.id), node.answered() ? std::to_string(node.groups.size()) : "UNREACHABLE",
               std::to_string(report.groups_led(node.id))});
  }
  fmt::print("{}", table.text());
  if (const std::string next = report.groups_to_do(); !next.empty()) fmt::print("{}\n", next);
}

}  // namespace

Status cluster_groups(const Options& options, std::int32_t groups) {
  auto report = report_cluster(options.addresses(), options.deadline());
  if (report && groups > 0) {
    // New Raft groups wait for all nodes. A node that is up now may respond slowly while it opens them.
    const bool all_are_up = std::ranges::all_of(report->nodes, &NodeReport::answered);
    const Deadline deadline = options.deadline();
    if (Status raised = raise(options, groups, deadline); !raised) return raised;
    do {
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
      report = report_cluster(options.addresses(), options.deadline());
    } while (all_are_up && report && !have_leaders(*report, groups) &&
             std::chrono::steady_clock::now() < deadline);
  }
  if (!report) return std::unexpected(report.error());
  options.output == Output::json ? print_json(*report) : print_text(*report);
  return {};
}

}  // namespace esc::esctl
