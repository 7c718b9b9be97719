// Serves the details of one node: its cores, settings and clients.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "../auth/monitoring_access.h"
#include "../handlers.h"
#include "../services.h"
#include "esc/base/text.h"
#include "esc/monitor/chart_data.h"
#include "setting_source.h"

namespace esc::http {

namespace {

constexpr Nanos kNodeDetailsWithin = 2 * kSecond;

Json raft_group_json(const wire::NodeStatusResponse::Group& group, std::int32_t node) {
  const bool is_voter = std::ranges::find(group.voters, node) != group.voters.end();
  return {{"group", group.group_id},
          {"role", group.leader_id == node ? "leader"
                   : is_voter              ? "follower"
                                           : "learner"},
          {"leader", json::or_null(group.leader_id)},
          {"term", group.term},
          {"partitions", group.partitions}};
}

Json data_cores_json(const wire::NodeStatusResponse& status, const monitor::Load& load) {
  Json list = Json::array();
  const auto cores = static_cast<std::size_t>(std::max(status.cores, 0));
  for (std::size_t i = 0; i < cores; ++i) {
    const auto core = i < status.core_usage.size() ? status.core_usage[i]
                                                   : wire::NodeStatusResponse::Core{.connections = -1};
    Json json = {
        {"core", i},
        {"cpu", json::or_null(core.cpu)},
        {"numa_node", json::or_null(core.numa_node)},
        {"cpu_percent", monitor::measured_json(i < load.core_percent.size() ? load.core_percent[i] : NAN)},
        {"spins", core.spins},
        {"connections", json::or_null(core.connections)}};
    json["raft_groups"] = Json::array();
    for (const auto& group : status.groups) {
      if (!group.absent && std::cmp_equal(group.core, i))
        json["raft_groups"].push_back(raft_group_json(group, status.node_id));
    }
    list.push_back(std::move(json));
  }
  return list;
}

Json node_settings_json(const wire::NodeStatusResponse& status) {
  Json list = Json::array();
  for (const auto& setting : status.settings) {
    const std::string_view source = setting_source_name(setting.source);
    list.push_back({{"name", setting.name},
                    {"value", setting.value ? Json(*setting.value) : Json(nullptr)},
                    {"default", setting.default_value ? Json(*setting.default_value) : Json(nullptr)},
                    {"source", source},
                    {"changed", source != "default"},
                    {"secret", !setting.value},
                    {"dynamic", !setting.read_only},
                    {"explanation", setting.documentation}});
  }
  return list;
}

Json node_clients_json(const wire::NodeStatusResponse& status) {
  Json list = Json::array();
  for (const auto& one : status.clients) {
    list.push_back({{"host", one.host},
                    {"principal", utf8(one.principal)},
                    {"client_id", utf8(one.client_id)},
                    {"software_name", utf8(one.software_name)},
                    {"software_version", utf8(one.software_version)},
                    {"connections", one.open_connections},
                    {"idle_ms", one.idle_ms}});
  }
  return list;
}

void add_node_details(Json& json, const wire::NodeStatusResponse& status, const monitor::Load& load) {
  json["load"] = load.json();
  json["data_cores"] = data_cores_json(status, load);
  if ((status.sections & wire::status_section::kSettings) != 0) json["settings"] = node_settings_json(status);
  if ((status.sections & wire::status_section::kClients) != 0) json["clients"] = node_clients_json(status);
  json["clients_dropped"] = status.clients_dropped;
  if ((status.denied_sections & wire::status_section::kSettings) != 0) json["denied"].push_back("settings");
  if ((status.denied_sections & wire::status_section::kClients) != 0) json["denied"].push_back("clients");
}

Task<HandlerResult> node_page(Call& call) {
  const auto id = index_of(call.parts[0], "node");
  if (!id) co_return std::unexpected(id.error());
  const auto state = co_await require_state(call);
  if (!state) co_return std::unexpected(state.error());
  Json json;
  for (const Json& node : state->at("nodes")) {
    if (node["id"] == *id) json = node;
  }
  if (json.is_null()) co_return reject(404, 40403, fmt::format("there is no node {}", *id));
  json["load"] = monitor::Load().json();
  for (const char* unknown : {"data_cores", "settings", "clients"}) json[unknown] = nullptr;
  json["clients_dropped"] = 0;
  json["denied"] = Json::array();
  if (json["answers"] != true) co_return json_response(json);
  const auto address = json["address"].get<std::string>();
  const auto lease = co_await call.kafka.connect(address);
  if (!lease) co_return json_response(json);
  const wire::NodeStatusRequest request{.sections =
                                            wire::status_section::kSettings | wire::status_section::kClients};
  const auto status = co_await (*lease)->call<wire::NodeStatusResponse>(request, kNodeDetailsWithin);
  if (status && status->message.error_code != wire::ErrorCode::none) co_return monitoring_denied();
  if (status) add_node_details(json, status->message, call.services.shared_services.survey.load().node(*id));
  co_return json_response(json);
}

}  // namespace

Task<HandlerResult> api_node(Call& call) {
  return call.services.shared.respond(call, node_page);
}

}  // namespace esc::http
