// cluster upgrade: which level the cluster has, and the step to the next one.
#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "cluster_client.h"
#include "commands.h"
#include "esc/client/remedy.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/upgrade.h"
#include "json.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;
using Response = Reply<wire::UpgradeResponse>;

constexpr auto kAskAgain = std::chrono::milliseconds(100);
constexpr auto kUpgradeTimeout = std::chrono::seconds(3);  // of one attempt, elections included

// Nodes of release 0.1.0 close the connection at this question: the others are asked.
Result<Response> ask_any(const Options& options, Deadline deadline) {
  std::vector<std::string> addresses = options.addresses();
  if (auto any = connect_any(addresses, deadline)) {
    const auto metadata = any->call<wire::MetadataResponse>(wire::MetadataRequest{});
    if (!metadata) return std::unexpected(metadata.error());
    for (const auto& broker : metadata->message.brokers)
      addresses.push_back(client::address_text(broker.host, broker.port));
  } else {
    return std::unexpected(any.error());
  }
  bool closed = false;
  Error last;
  for (const std::string& address : addresses) {
    auto client = connect_to(address, std::min(deadline, Clock::now() + kUpgradeTimeout));
    auto answer = client ? client->call<wire::UpgradeResponse>(wire::UpgradeRequest{})
                         : Result<Response>(std::unexpected(client.error()));
    if (answer) return answer;
    closed = closed || (client && answer.error().code == Errc::closed);
    last = answer.error();
  }
  if (!closed) return std::unexpected(last);
  return fail(Errc::unsupported,
              "the nodes run a release without feature levels. Upgrade them one at a time, then run this "
              "command again");
}

// At the controller, which may be moving.
Result<Response> finalize(const Options& options, Deadline deadline) {
  for (;;) {
    auto client = connect_controller(options.addresses(), std::min(deadline, Clock::now() + kUpgradeTimeout));
    if (!client) return std::unexpected(client.error());
    auto answer = client->call<wire::UpgradeResponse>(wire::UpgradeRequest{.finalize = true});
    if (!answer) return answer;
    const auto& said = answer->message;
    if (said.error_code == wire::ErrorCode::none) return answer;
    if (client::remedy_for(said.error_code) != client::Remedy::another_node || Clock::now() >= deadline)
      return std::unexpected(
          server_error("cannot finalize the upgrade", said.error_code, said.error_message));
    std::this_thread::sleep_for(kAskAgain);
  }
}

bool can_follow(const wire::UpgradeResponse& answer) {
  return std::ranges::all_of(answer.nodes,
                             [&](const auto& node) { return node.level_max >= answer.level_max; });
}

Json to_json(const wire::UpgradeResponse& answer) {
  Json nodes = Json::array();
  for (const auto& node : answer.nodes) {
    Json json = Json::object();
    json.set("id", node.node_id).set("level_max", node.level_max).set("seen_ms", node.seen_ms);
    nodes.push(std::move(json));
  }
  Json brings = Json::array();
  for (const auto& what : answer.brings) brings.push(std::string(what));
  Json json = Json::object();
  json.set("level", answer.level).set("level_max", answer.level_max);
  json.set("ready", can_follow(answer)).set("nodes", std::move(nodes));
  return json.set("brings", std::move(brings));
}

std::string nodes_to_upgrade(const wire::UpgradeResponse& response) {
  std::string nodes;
  for (const auto& node : response.nodes) {
    if (node.level_max >= response.level_max) continue;
    nodes += fmt::format("{}node {} {}", nodes.empty() ? "" : ", ", node.node_id,
                         node.level_max == 0 ? "(down, feature level unknown)"
                                             : fmt::format("(feature level {})", node.level_max));
  }
  return nodes;
}

std::string next_step(const wire::UpgradeResponse& answer) {
  if (answer.level >= answer.level_max) return "The upgrade is complete.";
  if (!can_follow(answer))
    return fmt::format("Not ready to finalize. Start the new release on {}.", nodes_to_upgrade(answer));
  return "Ready to finalize: run esctl cluster upgrade --finalize. After that, you cannot downgrade to the "
         "previous release.";
}

void print_text(const wire::UpgradeResponse& answer) {
  fmt::print("Feature level: {} (highest supported: {}).\n", answer.level, answer.level_max);
  using enum Table::Align;
  Table table({{"NODE", right}, {"SUPPORTS", left}, {"LAST SEEN", left}});
  for (const auto& node : answer.nodes) {
    const bool known = node.level_max > 0;
    table.add({std::to_string(node.node_id),
               known ? fmt::format("feature level {}", node.level_max) : "unknown",
               !known                 ? ""
               : node.seen_ms < 1'000 ? "now"
                                      : fmt::format("{} s ago", node.seen_ms / 1'000)});
  }
  fmt::print("{}", table.text());
  if (!answer.brings.empty()) fmt::print("Feature level {} adds:\n", answer.level_max);
  for (const auto& what : answer.brings) fmt::print("  - {}\n", what);
  fmt::print("{}\n", next_step(answer));
}

}  // namespace

Status cluster_upgrade(const Options& options, bool finalizes) {
  const Deadline deadline = options.deadline();
  auto answer = ask_any(options, deadline);
  // An older controller would not understand the order; then its answer is known already.
  if (answer && finalizes && can_follow(answer->message)) answer = finalize(options, deadline);
  if (!answer) return std::unexpected(answer.error());
  const wire::UpgradeResponse& said = answer->message;
  if (finalizes && !can_follow(said)) {
    return fail(
        Errc::invalid_argument,
        fmt::format("cannot finalize the upgrade because feature level {} is not supported by {}. Start the "
                    "new release on each listed node, or remove the node with esctl node remove",
                    said.level_max, nodes_to_upgrade(said)));
  }
  if (options.output == Output::json) {
    fmt::print("{}\n", to_json(said).text());
  } else {
    print_text(said);
  }
  return {};
}

}  // namespace esc::esctl
