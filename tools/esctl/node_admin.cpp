// node list, node add, node remove.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <thread>

#include "cluster_client.h"
#include "commands.h"
#include "esc/base/host_port.h"
#include "esc/client/remedy.h"
#include "esc/wire/api/alter_nodes.h"
#include "esc/wire/api/describe_nodes.h"
#include "group_placement.h"
#include "json.h"
#include "node_status.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;
using Request = wire::AlterNodesRequest;

constexpr auto kLookEvery = std::chrono::milliseconds(100);
constexpr auto kAlterTimeout = std::chrono::seconds(3);  // of one attempt, elections included

// At the controller, which may be moving.
Status alter(const Options& options, const std::string& what, const Request& request) {
  const Deadline deadline = options.deadline();
  for (;;) {
    auto client = connect_controller(options.addresses(), std::min(deadline, Clock::now() + kAlterTimeout));
    if (!client) return std::unexpected(client.error());
    const auto reply = client->call<wire::AlterNodesResponse>(request);
    if (!reply) return std::unexpected(reply.error());
    const wire::AlterNodesResponse& answer = reply->message;
    if (answer.error_code == wire::ErrorCode::none) return {};
    if (client::remedy_for(answer.error_code) != client::Remedy::another_node || Clock::now() >= deadline) {
      Error error = server_error(what, answer.error_code, answer.error_message);
      if (answer.error_code == wire::ErrorCode::resource_not_found) error.code = Errc::not_found;
      return std::unexpected(std::move(error));
    }
    std::this_thread::sleep_for(kLookEvery);
  }
}

struct Listed {
  wire::DescribeNodesResponse::Node node;
  std::string state;
  // These are numbers of Raft groups.
  std::size_t placed = 0;  // those in which the node is a voter or is to become one
  std::size_t votes = 0;
  std::size_t learns = 0;
  std::size_t leads = 0;
  bool has_catalog = false;

  [[nodiscard]] bool has_joined() const { return votes == placed && (placed > 0 || has_catalog); }
};

bool names(wire::Array<std::int32_t> members, std::int32_t node) {
  return std::ranges::find(members, node) != members.end();
}

// What the leaders say of a node's part in their groups; without one, who has the newest log.
void count_groups(const ClusterReport& report, Listed& listed) {
  for (std::size_t group = 0; group < report.groups(); ++group) {
    const NodeReport* const leader = report.leader_of(group);
    const NodeReport* const reporter = leader != nullptr ? leader : report.newest_of(group);
    if (reporter == nullptr) continue;
    const GroupReport& told = reporter->groups[group];
    const bool is_placed = told.placed_nodes.empty() || names(told.placed_nodes, listed.node.node_id);
    listed.placed += is_placed || names(told.voters, listed.node.node_id) ? 1 : 0;
    listed.votes += names(told.voters, listed.node.node_id) ? 1 : 0;
    listed.learns += names(told.learners, listed.node.node_id) ? 1 : 0;
    listed.leads += leader != nullptr && leader->id == listed.node.node_id ? 1 : 0;
  }
}

std::string state_of(const ClusterReport& report, const Listed& listed) {
  const auto found = std::ranges::find(report.nodes, listed.node.node_id, &NodeReport::id);
  const bool answers = found != report.nodes.end() && found->answered();
  if (listed.node.leaving) return answers ? "leaving" : "leaving, NO ANSWER";
  if (!answers) return "NO ANSWER";
  // A single node is a member of its groups without saying so to anybody.
  return listed.has_joined() ? "up" : listed.votes + listed.learns > 0 ? "joining" : "not taken in";
}

// Returns the table's text for a result of state_of(), whose values are part of the JSON output.
std::string node_state_text(const std::string& state) {
  if (state == "NO ANSWER") return "UNREACHABLE";
  if (state == "leaving, NO ANSWER") return "leaving, UNREACHABLE";
  return state == "not taken in" ? "waiting to join" : state;
}

struct Listing {
  Reply<wire::DescribeNodesResponse> reply;  // the texts are in it
  std::vector<Listed> nodes;
  std::size_t groups = 0;
  bool balances = false;  // the cluster has more nodes than its replication factor
  std::string digest{};   // see placement_digest()
};

Result<Listing> list_nodes(const Options& options) {
  const Deadline deadline = std::max(options.deadline(), Clock::now() + std::chrono::milliseconds(500));
  const auto report = report_cluster(options.addresses(), deadline);
  if (!report) return std::unexpected(report.error());
  auto client = connect_to(report->reported_by, deadline);
  if (!client) return std::unexpected(client.error());
  auto reply = client->call<wire::DescribeNodesResponse>(wire::DescribeNodesRequest{});
  if (!reply) return std::unexpected(reply.error());
  Listing listing{.reply = std::move(*reply), .nodes = {}, .groups = report->groups()};
  if (const wire::NodeStatusResponse* const status = report->controller_status())
    listing.balances =
        status->replication_factor > 0 && std::cmp_greater(report->nodes.size(), status->replication_factor);
  if (listing.balances) listing.digest = placement_digest(*report);
  for (const auto& node : listing.reply.message.nodes) {
    Listed& listed = listing.nodes.emplace_back(Listed{.node = node, .state = {}});
    count_groups(*report, listed);
    const auto own = std::ranges::find(report->nodes, node.node_id, &NodeReport::id);
    listed.has_catalog = own != report->nodes.end() && own->answered() && own->told->message.topics >= 0;
    listed.state = state_of(*report, listed);
  }
  return listing;
}

const Listed* find(const Listing& listing, std::int32_t id) {
  const auto found =
      std::ranges::find_if(listing.nodes, [id](const Listed& each) { return each.node.node_id == id; });
  return found == listing.nodes.end() ? nullptr : &*found;
}

Json node_json(const Listed& listed) {
  const auto& node = listed.node;
  Json json = Json::object();
  json.set("id", node.node_id).set("state", listed.state).set("gone", node.gone);
  json.set("leaving", node.leaving).set("host", std::string(node.host)).set("port", node.port);
  json.set("peer_host", std::string(node.peer_host)).set("peer_port", node.peer_port);
  json.set("rack", std::string(node.rack)).set("placed_in", listed.placed).set("votes_in", listed.votes);
  return json.set("learns_in", listed.learns).set("leads", listed.leads);
}

void print_outcome(const Options& options, std::int32_t id, const char* done, const std::string& text) {
  if (options.output == Output::json) {
    fmt::print("{}\n", Json::object().set("node", id).set(done, true).text());
  } else {
    fmt::print("{}\n", text);
  }
}

}  // namespace

Status node_list(const Options& options) {
  const auto listing = list_nodes(options);
  if (!listing) return std::unexpected(listing.error());
  if (options.output == Output::json) {
    Json nodes = Json::array();
    for (const Listed& listed : listing->nodes) nodes.push(node_json(listed));
    Json json = Json::object();
    json.set("recorded", listing->reply.message.recorded).set("groups", listing->groups);
    fmt::print("{}\n", json.set("nodes", std::move(nodes)).text());
    return {};
  }
  using enum Table::Align;
  Table table({{"NODE", right},
               {"KAFKA", left},
               {"PEER", left},
               {"RACK", left, true},
               {"STATE", left},
               {"VOTER IN", right},
               {"LEADS", right}});
  for (const Listed& listed : listing->nodes) {
    const auto& node = listed.node;
    const Tone tone = listed.state == "up"                  ? Tone::plain
                      : listed.state.ends_with("NO ANSWER") ? Tone::bad
                                                            : Tone::doubtful;
    table.add({std::to_string(node.node_id), client::address_text(node.host, node.port),
               node.peer_host.empty() ? "" : fmt::format("{}:{}", node.peer_host, node.peer_port),
               std::string(node.rack), node_state_text(listed.state),
               fmt::format("{} of {}", listed.votes, listed.placed), std::to_string(listed.leads)},
              tone);
  }
  fmt::print("{}", table.text());
  return {};
}

Status node_add(const Options& options, const NodeAddOptions& node) {
  // The command line parser has validated both addresses.
  const HostPort clients = split_host_port(node.kafka).value();
  const HostPort peers = split_host_port(node.peer).value();
  const Request request{.action = Request::kAdd,
                        .node_id = node.id,
                        .host = clients.host,
                        .port = clients.port,
                        .peer_host = peers.host,
                        .peer_port = peers.port,
                        .rack = node.rack};
  if (Status status = alter(options, fmt::format("cannot add node {}", node.id), request); !status)
    return status;
  const Deadline deadline = options.deadline();
  Progress progress;
  const char* role = "It is a voter in all Raft groups.";
  while (!node.no_wait) {
    const auto listing = list_nodes(options);
    const Listed* listed = listing ? find(*listing, node.id) : nullptr;
    progress.say(fmt::format("Node {} is joining: voter in {} of {} Raft groups", node.id,
                             listed == nullptr ? 0 : listed->votes, listed == nullptr ? 0 : listed->placed));
    if (listed != nullptr && listed->has_catalog && listing->balances) {
      role = "To follow the replicas that move to it, run esctl balance.";
      break;
    }
    if (listed != nullptr && listing->groups > 0 && listed->has_joined()) {
      if (listed->placed == 0)
        role = "It has no replica yet. To give it one, run esctl cluster move.";
      else if (listed->placed < listing->groups)
        role = "It is a voter in the Raft groups that are placed on all nodes.";
      break;
    }
    if (Clock::now() >= deadline) {
      const std::string where =
          listed == nullptr ? ""
                            : fmt::format(" (voter in {} of {} Raft groups)", listed->votes, listed->placed);
      return fail(Errc::timeout,
                  fmt::format("node {} was added but has not finished joining{}. Check that it is running "
                              "with the same cluster.id and secret, and with cluster.join = true. To follow "
                              "its progress, run esctl node list",
                              node.id, where));
    }
    std::this_thread::sleep_for(kLookEvery);
  }
  progress.say("");
  print_outcome(options, node.id, "added",
                node.no_wait
                    ? fmt::format("Node {} added. It joins the Raft groups once it is running.", node.id)
                    : fmt::format("Node {} added. {}", node.id, role));
  return {};
}

Status node_remove(const Options& given, std::int32_t id, bool no_wait, bool reduces_replicas) {
  // The removed node answers to the end, but soon does not hear what the others decide: they are asked.
  Options options = given;
  if (const auto listing = list_nodes(given)) {
    std::string others;
    for (const Listed& listed : listing->nodes) {
      if (listed.node.node_id == id || listed.state.ends_with("NO ANSWER")) continue;
      others += (others.empty() ? "" : ",") + client::address_text(listed.node.host, listed.node.port);
    }
    if (!others.empty()) options.bootstrap = others;
  }
  const Request request{.action = Request::kRemove, .node_id = id, .reduces_replicas = reduces_replicas};
  if (Status status = alter(options, fmt::format("cannot remove node {}", id), request); !status)
    return status;
  Deadline deadline = options.deadline();
  std::string digest;
  Progress progress;
  while (!no_wait) {
    const auto listing = list_nodes(options);
    // Copying the node's replicas may take hours.
    if (listing && listing->balances && std::exchange(digest, listing->digest) != listing->digest)
      deadline = options.deadline();
    if (const Listed* listed = listing ? find(*listing, id) : nullptr; listed != nullptr)
      progress.say(
          fmt::format("Node {} is being removed: still a voter in {} Raft groups", id, listed->votes));
    if (listing && find(*listing, id) == nullptr) break;
    if (Clock::now() >= deadline) {
      return fail(
          Errc::timeout,
          fmt::format(
              "node {} is still being removed in the background. To follow the progress, run esctl {}", id,
              digest.empty() ? "node list" : "balance"));
    }
    std::this_thread::sleep_for(kLookEvery);
  }
  progress.say("");
  print_outcome(options, id, "removed",
                no_wait
                    ? fmt::format("Node {} is being removed.", id)
                    : fmt::format("Node {} removed. Stop its process and delete it from cluster.nodes.", id));
  return {};
}

}  // namespace esc::esctl
