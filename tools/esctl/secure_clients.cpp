#include "secure_clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "esc/base/moment.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

Status add_clients_of(const SecureProbe& probe, const SecureNode& node, std::int64_t since_ms,
                      RemainingClients& remaining) {
  const auto settings = probe.settings(node);
  if (!settings) return std::unexpected(settings.error());
  if (settings->kafka_tls && settings->kafka_login) return {};
  const auto reply = probe.clients(node);
  if (!reply) return std::unexpected(reply.error());
  remaining.observed_ms[node.id] = reply->message.uptime_ms;
  remaining.dropped += reply->message.dropped;
  for (const auto& each : reply->message.clients) {
    if (each.client_id == kProbeClientId || (each.open_connections == 0 && each.idle_ms > since_ms)) continue;
    remaining.clients.push_back({.node = node.id,
                                 .host = std::string(each.host),
                                 .client_id = std::string(each.client_id),
                                 .software_name = std::string(each.software_name),
                                 .software_version = std::string(each.software_version),
                                 .principal = std::string(each.principal),
                                 .open_connections = each.open_connections,
                                 .closed_connections = each.closed_connections,
                                 .idle_ms = each.idle_ms});
  }
  return {};
}

std::string client_table(const std::vector<RemainingClients::Client>& clients) {
  using enum Table::Align;
  Table table({{"NODE", right},
               {"ADDRESS", left},
               {"CLIENT ID", left},
               {"SOFTWARE", left, true},
               {"PRINCIPAL", left},
               {"OPEN", right},
               {"CLOSED", right, true},
               {"LAST ACTIVE", right}});
  for (const auto& each : clients) {
    table.add({std::to_string(each.node), each.host, each.client_id,
               each.software_name.empty() ? "" : each.software_name + " " + each.software_version,
               each.principal, std::to_string(each.open_connections), std::to_string(each.closed_connections),
               duration_text(each.idle_ms) + " ago"});
  }
  return table.text();
}

}  // namespace

RemainingClients find_remaining_clients(const SecureProbe& probe, const SecurePlan& plan,
                                        std::int64_t since_ms) {
  RemainingClients remaining;
  for (const SecureNode& node : plan) {
    if (const Status status = add_clients_of(probe, node, since_ms, remaining); !status)
      add_failure(remaining.complete, status.error());
  }
  return remaining;
}

std::string remaining_clients_text(const RemainingClients& remaining) {
  std::string text;
  if (!remaining.clients.empty()) {
    text =
        "\nThese clients use kafka.listen, or have used it recently. OPEN and CLOSED count connections.\n\n" +
        client_table(remaining.clients);
  } else if (remaining.complete && !remaining.observed_ms.empty()) {
    text = "\nNo client has used the main listener (kafka.listen) recently.\n";
  }
  if (!remaining.observed_ms.empty()) {
    text += fmt::format(
        "\n"
        "A node's client history is cleared when it restarts, and the last restart was {} ago.\n"
        "A job that has not run since then may be missing from the list.\n",
        duration_text(std::ranges::min(remaining.observed_ms | std::views::values)));
  }
  if (remaining.dropped > 0)
    text += fmt::format("The client history was full, so {} more entries were dropped.\n", remaining.dropped);
  if (!remaining.complete)
    text += fmt::format("\nThe list of clients is incomplete: {}.\n", remaining.complete.error().message);
  return text;
}

Json remaining_clients_json(const RemainingClients& remaining) {
  const auto text_or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  Json all = Json::array();
  for (const auto& each : remaining.clients) {
    Json json = Json::object();
    json.set("node", each.node).set("address", each.host).set("client_id", each.client_id);
    json.set("software_name", text_or_null(each.software_name));
    json.set("software_version", text_or_null(each.software_version)).set("principal", each.principal);
    json.set("open_connections", each.open_connections).set("closed_connections", each.closed_connections);
    all.push(json.set("idle_ms", each.idle_ms));
  }
  return all;
}

}  // namespace esc::esctl
