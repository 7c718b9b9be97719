// Describes the topic settings, with the values of a topic or the defaults for a new topic.
#include <algorithm>

#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/configs.h"
#include "setting_source.h"

namespace esc::http {

namespace {

using DescribedConfigs = wire::Array<wire::DescribeConfigsResponse::Config>;

// All values are strings, because JavaScript would round 64-bit integers.
Json key_help_json(const catalog::TopicKeyHelp& key) {
  Json json = {{"name", key.name},
               {"category", key.category},
               {"explanation", key.explanation},
               {"type", key.type},
               {"has_effect", key.has_effect}};
  json["unit"] = key.unit.empty() ? Json(nullptr) : Json(key.unit);
  json["min"] = key.min ? Json(std::to_string(*key.min)) : Json(nullptr);
  json["max"] = key.max ? Json(std::to_string(*key.max)) : Json(nullptr);
  json["choices"] = key.choices;
  json["special_values"] = Json::object();
  for (const auto& [value, meaning] : key.special_values)
    json["special_values"][std::string(value)] = meaning;
  json["default"] = key.node_name.empty() ? Json(key.built_in) : Json(nullptr);
  return json;
}

// `configs` describes a topic if `of_topic` is true, and otherwise the defaults of all nodes.
ops::HttpResponse topic_settings_response(const Call& call, DescribedConfigs configs, bool of_topic) {
  Json list = Json::array();
  for (const catalog::TopicKeyHelp& key : call.services.options.topic_keys) {
    Json& json = list.emplace_back(key_help_json(key));
    const auto config = std::ranges::find(configs, of_topic ? key.name : key.node_name,
                                          &wire::DescribeConfigsResponse::Config::name);
    if (config == configs.end()) continue;
    const auto inherited = std::ranges::find_if(
        config->synonyms, [](const auto& layer) { return setting_source_name(layer.source) != "topic"; });
    if (inherited != config->synonyms.end()) json["default"] = inherited->value.value_or("");
    if (!of_topic) continue;
    json["value"] = config->value.value_or("");
    json["source"] = setting_source_name(config->config_source);
    json["changed"] = json["source"] == "topic";
  }
  Json json = Json::object();
  json["settings"] = std::move(list);
  return json_response(json);
}

}  // namespace

Task<HandlerResult> api_topic_settings(Call& call) {
  const auto owner = async_client::ConfigOwner::topic(call.parts[0]);
  const auto reply = co_await async_client::describe_configs(call.kafka, owner);
  if (!reply) co_return std::unexpected(reply.error());
  co_return topic_settings_response(call, reply->message.results[0].configs, true);
}

// Checks the permission first, so that opening the form does not record a denial.
Task<HandlerResult> api_new_topic_settings(Call& call) {
  const auto permissions = co_await permissions_of(call.services);
  if (!permissions->allows(auth::Operation::describe_configs, auth::ResourceType::cluster,
                           auth::kClusterName))
    co_return topic_settings_response(call, {}, false);
  const auto owner = async_client::ConfigOwner::all_brokers();
  const auto reply = co_await async_client::describe_configs(call.kafka, owner);
  if (!reply) co_return std::unexpected(reply.error());
  co_return topic_settings_response(call, reply->message.results[0].configs, false);
}

}  // namespace esc::http
