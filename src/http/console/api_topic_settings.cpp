// Describes the topic settings, with the values of a topic or the defaults for a new topic.
#include <algorithm>

#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/configs.h"
#include "esc/settings/topic_settings.h"
#include "esc/settings/value.h"
#include "setting_source.h"

namespace esc::http {

namespace {

using DescribedConfigs = wire::Array<wire::DescribeConfigsResponse::Config>;

using settings::TopicKey;

// Returns no choices for a boolean that can have both values.
std::span<const std::string_view> form_choices(const TopicKey& key) {
  if (!key.fixed_because.empty() && key.default_text) return {&*key.default_text, 1};
  return key.type.kind == settings::Kind::boolean ? std::span<const std::string_view>() : key.type.choices;
}

std::string_view form_type(const TopicKey& key) {
  if (!form_choices(key).empty()) return "choice";
  if (key.type.is_integer()) return "integer";
  if (key.type.kind == settings::Kind::real) return "number";
  return key.type.kind == settings::Kind::boolean ? "boolean" : "text";
}

// All values are strings, because JavaScript would round 64-bit integers.
Json key_help_json(const TopicKey& key) {
  Json json = {{"name", key.name},
               {"category", key.category},
               {"explanation", key.help},
               {"type", form_type(key)},
               {"has_effect", key.has_effect}};
  json["unit"] = key.type.kind == settings::Kind::size ? Json("bytes")
                 : key.type.unit == kMillisecond       ? Json("ms")
                                                       : Json(nullptr);
  // The range of a key with its own parser can depend on the node.
  const bool has_range = key.has_effect && key.type.is_integer() && !key.field.set_text;
  json["min"] = has_range ? Json(std::to_string(key.type.min)) : Json(nullptr);
  json["max"] = has_range ? Json(std::to_string(key.type.max)) : Json(nullptr);
  json["choices"] = Json::array();
  for (const std::string_view choice : form_choices(key)) json["choices"].push_back(choice);
  json["special_values"] = Json::object();
  for (const auto& [value, meaning] : key.special_values) {
    if (!value.empty()) json["special_values"][std::string(value)] = meaning;
  }
  json["default"] = key.node_name.empty() ? Json(value_of(key, {})) : Json(nullptr);
  return json;
}

// `configs` describes a topic if `of_topic` is true, and otherwise the defaults of all nodes.
ops::HttpResponse topic_settings_response(DescribedConfigs configs, bool of_topic) {
  Json list = Json::array();
  for (const TopicKey& key : settings::topic_keys()) {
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
  co_return topic_settings_response(reply->message.results[0].configs, true);
}

// Checks the permission first, so that opening the form does not record a denial.
Task<HandlerResult> api_new_topic_settings(Call& call) {
  const auto permissions = co_await permissions_of(call.services);
  if (!permissions->allows(auth::Operation::describe_configs, auth::ResourceType::cluster,
                           auth::kClusterName))
    co_return topic_settings_response({}, false);
  const auto owner = async_client::ConfigOwner::all_brokers();
  const auto reply = co_await async_client::describe_configs(call.kafka, owner);
  if (!reply) co_return std::unexpected(reply.error());
  co_return topic_settings_response(reply->message.results[0].configs, false);
}

}  // namespace esc::http
