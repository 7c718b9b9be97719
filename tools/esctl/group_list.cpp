// `esctl group list`, and the names of all consumer groups.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>

#include "commands.h"
#include "esc/wire/api/list_groups.h"
#include "group_client.h"
#include "json.h"
#include "table.h"

namespace esc::esctl {

namespace {

constexpr std::size_t kPipelinedLagRequests = 32;

struct ListedGroup {
  std::string id;
  std::string state;
  std::string type;
  client::Node coordinator;
  LagTotals lag{.records = -1, .milliseconds = -1, .unknown = true};
};
using ListedGroups = std::map<std::string, ListedGroup>;

// If a node keeps failing, `groups` has the consumer groups of the other nodes.
Status list_groups(const Options& options, ListedGroups& groups) {
  return list_at_coordinators(options, "consumer groups", [&](Client& client, std::int32_t node) -> Status {
    const auto reply = client.call<wire::ListGroupsResponse>(wire::ListGroupsRequest{});
    if (!reply) return std::unexpected(reply.error());
    for (const auto& group : reply->message.groups) {
      const std::string id = unescape_client_name(group.group_id);
      groups[id] = {
          id, std::string(group.group_state), std::string(group.protocol_type), {node, client.address()}};
    }
    if (reply->message.error_code == wire::ErrorCode::none) return {};
    return std::unexpected(server_error(client.address(), reply->message.error_code, ""));
  });
}

// Sends all requests before it reads a response. Returns the consumer groups for which a retry may succeed.
std::vector<ListedGroup*> measure_pipelined(Client& coordinator, std::span<ListedGroup* const> groups) {
  // If a send fails, the receive fails too.
  for (const ListedGroup* group : groups)
    (void)coordinator.send(wire::GroupLagRequest{.group_id = group->id});
  std::vector<ListedGroup*> failed;
  for (ListedGroup* group : groups) {
    const auto reply = coordinator.receive<wire::GroupLagResponse>();
    if (!reply || client::passes(reply->message.error_code)) {
      failed.push_back(group);
    } else if (reply->message.error_code == wire::ErrorCode::none) {
      group->lag = total_of(reply->message.partitions);
    }
  }
  return failed;
}

// The lag stays unknown if the user may not describe a consumer group, or if its coordinator is unavailable.
void measure_lag(Session& session, const std::string& address, std::span<ListedGroup* const> groups) {
  while (!groups.empty()) {
    const auto part = groups.first(std::min(groups.size(), kPipelinedLagRequests));
    groups = groups.subspan(part.size());
    session.renew();
    const auto coordinator = session.node(address);
    if (!coordinator) return;
    for (ListedGroup* group : measure_pipelined(**coordinator, part)) {
      const auto lag = fetch_lag(session, group->id);
      if (!lag && is_transient(lag.error())) return;
      if (lag) group->lag = total_of(lag->message.partitions);
    }
  }
}

std::string group_list_json(const std::vector<ListedGroup*>& groups) {
  Json list = Json::array();
  for (const ListedGroup* group : groups) {
    Json json = Json::object();
    json.set("group", group->id).set("state", group->state).set("protocol_type", group->type);
    json.set("coordinator", group->coordinator.id).set("lag_events", json_or_null(group->lag.records));
    list.push(json.set("lag_ms", json_or_null(group->lag.milliseconds)).set("complete", !group->lag.unknown));
  }
  return list.text() + "\n";
}

std::string group_list_text(const std::vector<ListedGroup*>& groups) {
  using enum Table::Align;
  if (groups.empty()) return "No consumer groups.\n";
  Table table({{"GROUP"},
               {"STATE"},
               {"TYPE", left, true},
               {"COORDINATOR", right, true},
               {"LAG", right},
               {"SECONDS", right}});
  for (const ListedGroup* group : groups) {
    const LagTotals& lag = group->lag;
    table.add({group->id, group->state, group->type.empty() ? "-" : group->type,
               std::to_string(group->coordinator.id),
               lag.unknown && lag.records <= 0 ? "?" : std::to_string(lag.records),
               lag_seconds_text(lag.unknown && lag.milliseconds == 0 ? -1 : lag.milliseconds)});
  }
  return table.text();
}

}  // namespace

Result<std::vector<std::string>> select_groups(const Options& options, const NameSelection& selection) {
  return select_names(selection, "consumer group", [&]() -> Result<std::vector<std::string>> {
    ListedGroups groups;
    if (Status status = list_groups(options, groups); !status) return std::unexpected(status.error());
    std::vector<std::string> ids;
    for (const auto& [id, group] : groups) ids.push_back(id);
    return ids;
  });
}

Status group_list(const Options& options, const GroupListOptions& list) {
  ListedGroups groups;
  Status status = list_groups(options, groups);
  if (!status && groups.empty()) return status;
  std::vector<ListedGroup*> rows;
  std::map<std::string, std::vector<ListedGroup*>> by_coordinator;
  for (auto& [id, group] : groups) {
    rows.push_back(&group);
    if (!list.no_lag) by_coordinator[group.coordinator.address].push_back(&group);
  }
  Session session = options.session();
  for (const auto& [address, coordinated] : by_coordinator) measure_lag(session, address, coordinated);
  if (list.sort != "name") {
    const auto field = list.sort == "lag" ? &LagTotals::records : &LagTotals::milliseconds;
    std::ranges::stable_sort(rows, std::greater(),
                             [field](const ListedGroup* group) { return group->lag.*field; });
  }
  fmt::print("{}", options.output == Output::json ? group_list_json(rows) : group_list_text(rows));
  return status;
}

}  // namespace esc::esctl
