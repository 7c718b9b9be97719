// config show, config set, config remove: the settings of nodes that change while they run.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "administrator.h"
#include "cluster_client.h"
#include "commands.h"
#include "esc/base/quantity.h"
#include "esc/migration/setting_names.h"
#include "esc/wire/api/describe_configs.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "json.h"
#include "node_status.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

using migration::standard_setting_name;  // users and nodes of release 0.4.0 may use the old names
using Change = wire::IncrementalAlterConfigsRequest::Resource;

constexpr std::int8_t kNodes = 4;  // Kafka's number for brokers
constexpr std::int8_t kSet = 0;
constexpr std::int8_t kRemove = 1;

// Kafka's numbers of where a value comes from.
constexpr std::int8_t kOfNode = 2;
constexpr std::int8_t kOfAllNodes = 3;
constexpr std::int8_t kOfFile = 4;

struct ShownSetting {
  std::string name;        // the standard name
  std::int32_t node = -1;  // whose it is; -1: of all nodes
  std::string value;
  bool in_force = true;  // false: the node has one of its own
  std::string file;      // what the configuration file, or the default, says instead
  std::int8_t source = 0;
};

std::string value_text(const wire::NullableString& value, bool secret) {
  return secret ? "(secret)" : std::string(value.value_or(""));
}

// These values are part of the JSON output and must not change.
std::string source_json(std::int8_t source) {
  switch (source) {
    case kOfNode: return "this node, changed while it ran";
    case kOfAllNodes: return "all nodes, changed while they ran";
    case kOfFile: return "configuration file";
    default: return "default";
  }
}

std::string source_text(std::int8_t source) {
  switch (source) {
    case kOfNode: return "dynamic (this node)";
    case kOfAllNodes: return "dynamic (all nodes)";
    default: return source_json(source);
  }
}

using NodeSettings = Reply<wire::DescribeConfigsResponse>;

Result<NodeSettings> ask_node(const NodeReport& node, Deadline deadline) {
  auto client = connect_to(node.address, deadline);
  if (!client) return std::unexpected(client.error());
  const std::string name = std::to_string(node.id);
  const wire::DescribeConfigsRequest::Resource resource{
      .resource_type = kNodes, .resource_name = name, .configuration_keys = std::nullopt};
  auto reply = client->call<wire::DescribeConfigsResponse>(
      wire::DescribeConfigsRequest{.resources = {&resource, 1}, .include_synonyms = true});
  if (!reply) return reply;
  if (reply->message.results.size() != 1)
    return fail(Errc::corruption,
                fmt::format("the response from node {} does not include its settings", node.id));
  const auto& answer = reply->message.results[0];
  if (answer.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error(fmt::format("cannot read the settings of node {}", node.id),
                                        answer.error_code, answer.error_message.value_or("")));
  return reply;
}

// What the log of the cluster says of this setting, over what the node's file says.
void add_changed(const std::string& name, const wire::DescribeConfigsResponse::Config& config,
                 std::int32_t node, std::vector<ShownSetting>& shown) {
  const auto is_dynamic = [](const auto& layer) {
    return layer.source == kOfNode || layer.source == kOfAllNodes;
  };
  const auto of_file = std::ranges::find_if_not(config.synonyms, is_dynamic);
  const std::string file =
      of_file == config.synonyms.end() ? "" : value_text(of_file->value, config.is_sensitive);
  // For some security keys, a stricter file overrides a dynamic value.
  bool first = config.config_source != kOfFile;
  if (!first && std::ranges::any_of(config.synonyms, is_dynamic)) {
    shown.push_back({.name = name, .node = node, .value = file, .file = file, .source = kOfFile});
  }
  for (const auto& layer : config.synonyms) {
    if (!is_dynamic(layer)) continue;
    shown.push_back({.name = name,
                     .node = layer.source == kOfNode ? node : -1,
                     .value = value_text(layer.value, config.is_sensitive),
                     .in_force = std::exchange(first, false),
                     .file = file,
                     .source = layer.source});
  }
}

// Rejects a name that no node knows, and suggests a similar one.
Status check_names(const ConfigShowOptions& show, const std::set<std::string>& known) {
  const std::vector<std::string_view> names(known.begin(), known.end());
  for (const std::string& name : show.names) {
    if (known.contains(std::string(standard_setting_name(name)))) continue;
    const std::string near = did_you_mean(name, names);
    return fail(Errc::not_found,
                fmt::format("there is no setting {}{}", shown(name),
                            near.empty() ? ". To see all settings, run esctl config show --all"
                                         : fmt::format(": did you mean {}?", near)));
  }
  return {};
}

Json setting_json(const ShownSetting& setting) {
  Json json = Json::object();
  json.set("name", setting.name).set("node", setting.node < 0 ? Json() : Json(setting.node));
  json.set("value", setting.value).set("in_force", setting.in_force).set("file", setting.file);
  return json.set("source", source_json(setting.source));
}

void print_settings(const Options& options, bool all, const std::vector<ShownSetting>& settings) {
  if (options.output == Output::json) {
    Json list = Json::array();
    for (const ShownSetting& setting : settings) list.push(setting_json(setting));
    fmt::print("{}\n", Json::object().set("settings", std::move(list)).text());
    return;
  }
  if (settings.empty()) {
    fmt::print("No dynamic settings are set.\n");
    return;
  }
  Table table({{"SETTING"}, {"NODE"}, {"VALUE"}, {all ? "SOURCE" : "STATIC VALUE"}});
  for (const ShownSetting& setting : settings) {
    table.add({setting.name, setting.node < 0 ? "all" : std::to_string(setting.node), setting.value,
               all ? source_text(setting.source) : setting.file});
  }
  fmt::print("{}", table.text());
}

std::vector<Change::Config> settings_to_set(const ConfigChangeOptions& wanted) {
  std::vector<Change::Config> configs;
  for (const std::string_view text : wanted.settings) {
    const auto equals = text.find('=');
    configs.push_back({standard_setting_name(text.substr(0, equals)), kSet, text.substr(equals + 1)});
  }
  return configs;
}

Status send_changes(const Options& options, std::int32_t node, const std::vector<Change::Config>& configs) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  const std::string name = node < 0 ? "" : std::to_string(node);
  const Change resource{.resource_type = kNodes, .resource_name = name, .configs = configs};
  const auto reply = client->call<wire::IncrementalAlterConfigsResponse>(
      wire::IncrementalAlterConfigsRequest{.resources = {&resource, 1}, .validate_only = false});
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.responses.size() != 1)
    return fail(Errc::corruption, "the response does not include the node");
  const auto& answer = reply->message.responses.front();
  if (answer.error_code != wire::ErrorCode::none)
    return std::unexpected(
        server_error("cannot change the settings", answer.error_code, answer.error_message.value_or("")));
  return {};
}

Status change(const Options& options, std::int32_t node, const std::vector<Change::Config>& configs) {
  if (Status status = send_changes(options, node, configs); !status) return status;
  if (options.output == Output::json) {
    Json names = Json::array();
    for (const Change::Config& config : configs) names.push(std::string(config.name));
    Json json = Json::object();
    json.set("node", node < 0 ? Json() : Json(node)).set("changed", std::move(names));
    fmt::print("{}\n", json.text());
  } else {
    fmt::print("Updated the dynamic settings of {}. The change persists across restarts.\n",
               node < 0 ? "all nodes" : fmt::format("node {}", node));
  }
  return {};
}

}  // namespace

Status config_show(const Options& options, const ConfigShowOptions& show) {
  const auto report = report_cluster(options.addresses(), options.deadline());
  if (!report) return std::unexpected(report.error());
  std::vector<ShownSetting> settings;
  std::set<std::string> known;
  Status status;
  for (const NodeReport& node : report->nodes) {
    if (show.node >= 0 && node.id != show.node) continue;
    const auto answer = ask_node(node, options.deadline());
    if (!answer) {
      add_failure(status, answer.error());
      continue;
    }
    for (const auto& config : answer->message.results[0].configs) {
      const std::string name(standard_setting_name(config.name));
      known.insert(name);
      if (!show.names.empty() && !std::ranges::contains(show.names, name, standard_setting_name)) continue;
      if (show.all || !show.names.empty()) {
        settings.push_back({.name = name,
                            .node = node.id,
                            .value = value_text(config.value, config.is_sensitive),
                            .source = config.config_source});
      } else {
        add_changed(name, config, node.id, settings);
      }
    }
  }
  if (known.empty() && status) return fail(Errc::not_found, fmt::format("there is no node {}", show.node));
  if (!known.empty()) {
    if (Status checked = check_names(show, known); !checked) return checked;
  }
  // Every node reports the cluster-wide settings, so remove the duplicates.
  std::ranges::stable_sort(settings, [](const ShownSetting& a, const ShownSetting& b) {
    return std::tie(a.name, a.node) < std::tie(b.name, b.node);
  });
  const auto again = std::ranges::unique(settings, [](const ShownSetting& a, const ShownSetting& b) {
    return a.name == b.name && a.node == b.node;
  });
  settings.erase(again.begin(), again.end());
  if (!known.empty()) print_settings(options, show.all || !show.names.empty(), settings);
  return status;
}

Status config_set(const Options& options, const ConfigChangeOptions& wanted) {
  return change(options, wanted.node, settings_to_set(wanted));
}

Status set_settings(const Options& options, const ConfigChangeOptions& wanted) {
  return send_changes(options, wanted.node, settings_to_set(wanted));
}

Status config_remove(const Options& options, const ConfigChangeOptions& wanted) {
  std::vector<Change::Config> configs;
  for (const std::string& name : wanted.settings)
    configs.push_back({standard_setting_name(name), kRemove, std::nullopt});
  return change(options, wanted.node, configs);
}

}  // namespace esc::esctl
