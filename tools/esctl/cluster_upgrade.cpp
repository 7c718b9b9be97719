// cluster upgrade: shows the cluster's feature level, and finalizes an upgrade.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

#include "cluster_client.h"
#include "commands.h"
#include "esc/base/feature_level.h"
#include "esc/base/text.h"
#include "esc/client/remedy.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/upgrade.h"
#include "json.h"
#include "outcome.h"
#include "table.h"
#include "terminal.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;
using Response = Reply<wire::UpgradeResponse>;

constexpr auto kAskAgain = std::chrono::milliseconds(100);
constexpr auto kUpgradeTimeout = std::chrono::seconds(3);  // of one attempt, elections included

// A restarted node serves clients before its peers have reconnected. Until then, the peers report its feature
// level as unknown, or report that of its previous release. The command waits at most this long for them.
constexpr auto kReconnectTime = std::chrono::seconds(5);

Deadline reconnect_deadline(Deadline deadline) {
  const Deadline now = Clock::now();
  return now + std::min<Clock::duration>(kReconnectTime, (deadline - now) / 2);
}

bool is_from_newest_release(const wire::UpgradeResponse& response) {
  return std::ranges::all_of(response.nodes,
                             [&](const auto& node) { return node.level_max <= response.level_max; });
}

bool is_complete(const wire::UpgradeResponse& response) {
  return response.level >= response.level_max;
}

bool all_nodes_connected(const wire::UpgradeResponse& response) {
  return std::ranges::all_of(response.nodes,
                             [](const auto& node) { return node.level_max > 0 && node.seen_ms == 0; });
}

// Prefers a node that runs the newest release, because an older one does not know the new feature level.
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
  Result<Response> older = fail(Errc::closed, "no node responded");
  for (const std::string& address : addresses) {
    auto client = connect_to(address, std::min(deadline, Clock::now() + kUpgradeTimeout));
    auto answer = client ? client->call<wire::UpgradeResponse>(wire::UpgradeRequest{})
                         : Result<Response>(std::unexpected(client.error()));
    if (answer && answer->message.error_code != wire::ErrorCode::none)
      return std::unexpected(server_error("cannot read the feature levels", answer->message.error_code,
                                          answer->message.error_message));
    if (answer && is_from_newest_release(answer->message)) return answer;
    if (!older) older = std::move(answer);
  }
  return older;
}

// Repeats the request while a node is disconnected, because that node may be restarting with another release.
Result<Response> current_levels(const Options& options, Deadline deadline) {
  const Deadline wait_until = reconnect_deadline(deadline);
  auto response = ask_any(options, deadline);
  while (response && response->message.level < kFeatureLevelMax.value() &&
         !all_nodes_connected(response->message) && Clock::now() < wait_until) {
    std::this_thread::sleep_for(kAskAgain);
    auto next = ask_any(options, wait_until);
    if (next && is_from_newest_release(next->message)) response = std::move(next);
  }
  return response;
}

// Retries while the controller moves, or has not yet learned the feature level of a node.
Result<Response> finalize(const Options& options, bool confirmed) {
  const Deadline deadline = options.deadline();
  const Deadline wait_until = reconnect_deadline(deadline);
  for (;;) {
    auto client = connect_controller(options.addresses(), std::min(deadline, Clock::now() + kUpgradeTimeout));
    if (!client) return std::unexpected(client.error());
    auto answer =
        client->call<wire::UpgradeResponse>(wire::UpgradeRequest{.finalize = true, .confirmed = confirmed});
    if (!answer) return answer;
    const auto& said = answer->message;
    if (said.error_code == wire::ErrorCode::none) return answer;
    const bool retriable = said.error_code == wire::ErrorCode::policy_violation
                               ? Clock::now() < wait_until
                               : client::remedy_for(said.error_code) == client::Remedy::another_node;
    if (!retriable || Clock::now() >= deadline) return answer;
    std::this_thread::sleep_for(kAskAgain);
  }
}

void print_differences(std::FILE* file, const wire::UpgradeResponse& response) {
  if (!response.differences.empty()) fmt::print(file, "Settings that differ between the nodes:\n");
  for (const wire::String difference : response.differences) fmt::print(file, "  - {}\n", shown(difference));
}

Result<Response> finalize_with_consent(const Options& options, bool confirmed) {
  auto answer = finalize(options, confirmed);
  if (answer && answer->message.error_code != wire::ErrorCode::none && !answer->message.differences.empty()) {
    print_differences(stderr, answer->message);
    const bool may_confirm = answer->message.error_code != wire::ErrorCode::invalid_request;
    if (may_confirm && ::isatty(STDIN_FILENO) != 0) {
      if (!confirm_at_terminal("Finalize the upgrade?")) return fail(Errc::busy, "nothing was changed");
      answer = finalize(options, true);
    }
  }
  if (!answer || answer->message.error_code == wire::ErrorCode::none) return answer;
  return std::unexpected(
      server_error("cannot finalize the upgrade", answer->message.error_code, answer->message.error_message));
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
  Json json = Json::object();
  json.set("level", answer.level).set("level_max", answer.level_max);
  json.set("ready", can_follow(answer)).set("nodes", std::move(nodes));
  return json.set("brings", json_array(answer.brings)).set("differences", json_array(answer.differences));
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
  if (is_complete(answer)) return "The upgrade is complete.";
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
  print_differences(stdout, answer);
  fmt::print("{}\n", next_step(answer));
}

}  // namespace

Status cluster_upgrade(const Options& options, bool finalizes, bool confirmed) {
  auto answer = current_levels(options, options.deadline());
  if (answer && finalizes && can_follow(answer->message)) answer = finalize_with_consent(options, confirmed);
  if (!answer) return std::unexpected(answer.error());
  const wire::UpgradeResponse& said = answer->message;
  if (finalizes && !is_complete(said) && !can_follow(said)) {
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
