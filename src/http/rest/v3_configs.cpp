// The REST v3 handlers for settings. The path selects a topic (.../topics/NAME/configs), a broker
// (.../brokers/ID/configs) or all brokers (.../broker-configs). A further segment names one setting.
#include <algorithm>
#include <utility>

#include "../handlers.h"
#include "esc/async_client/configs.h"
#include "esc/async_client/topic_directory.h"
#include "esc/migration/setting_names.h"
#include "v3.h"

namespace esc::http {

namespace {

using migration::standard_setting_name;  // a node of release 0.4.0 reports the old names
using Config = wire::DescribeConfigsResponse::Config;

constexpr std::int64_t kTopicsMax = 1'000;  // topics on one page of v3_all_topic_configs()
constexpr std::size_t kTopicsAtOnce = 100;

// Returns the name of a config_source value of DescribeConfigs.
std::string_view source_name(std::int8_t source) {
  switch (source) {
    case 1: return "DYNAMIC_TOPIC_CONFIG";
    case 2: return "DYNAMIC_BROKER_CONFIG";
    case 3: return "DYNAMIC_DEFAULT_BROKER_CONFIG";
    case 4: return "STATIC_BROKER_CONFIG";
    case 5: return "DEFAULT_CONFIG";
    default: return "UNKNOWN";
  }
}

Json value_json(const wire::NullableString& value) {
  return value ? Json(*value) : Json(nullptr);
}

struct Owned {
  async_client::ConfigOwner owner;
  std::string kind;
  Json known;  // the JSON members that identify the owner in each setting
};

Owned topic_owned(const Call& call, std::string topic) {
  Json known = {{"cluster_id", call.parts[0]}, {"topic_name", topic}};
  return {async_client::ConfigOwner::topic(std::move(topic)), "KafkaTopicConfig", std::move(known)};
}

Owned broker_owned(const Call& call, std::int32_t id) {
  return {async_client::ConfigOwner::broker(id),
          "KafkaBrokerConfig",
          {{"cluster_id", call.parts[0]}, {"broker_id", id}}};
}

Outcome<Owned> owned_by(const Call& call) {
  std::string_view below_cluster = call.request.target;
  below_cluster.remove_prefix(std::string_view("/v3/clusters/").size());
  below_cluster.remove_prefix(below_cluster.find('/'));
  if (below_cluster.starts_with("/broker-configs")) {
    return Owned{async_client::ConfigOwner::all_brokers(),
                 "KafkaClusterConfig",
                 {{"cluster_id", call.parts[0]}, {"config_type", "BROKER"}}};
  }
  if (below_cluster.starts_with("/topics/")) return topic_owned(call, call.parts[1]);
  const auto id = index_of(call.parts[1], "broker");
  if (!id) return std::unexpected(id.error());
  return broker_owned(call, *id);
}

v3::Resource place_of(const Call& call, const async_client::ConfigOwner& owner, std::string_view name) {
  const auto cluster = v3::Resource::here(call);
  if (owner.name.empty()) return cluster.child("broker-configs", "broker-config", name);
  const auto place =
      owner.node < 0 ? v3::Resource::topic(call, owner.name) : v3::Resource::broker(call, owner.node);
  return place.child("configs", "config", name);
}

Json config_json(const Call& call, const Owned& owned, const Config& config) {
  const std::string_view name = standard_setting_name(config.name);
  Json json = place_of(call, owned.owner, name).begin(owned.kind);
  json.update(owned.known);
  json["name"] = name;
  json["value"] = value_json(config.value);
  json["is_default"] = config.config_source == 5;
  json["is_read_only"] = config.read_only;
  json["is_sensitive"] = config.is_sensitive;
  json["source"] = source_name(config.config_source);
  json["synonyms"] = Json::array();
  for (const auto& synonym : config.synonyms) {
    json["synonyms"].push_back({{"name", standard_setting_name(synonym.name)},
                                {"value", value_json(synonym.value)},
                                {"source", source_name(synonym.source)}});
  }
  return json;
}

Task<HandlerResult> change(Call& call, const std::vector<async_client::ConfigChange>& changes,
                           bool validate_only = false) {
  const auto owned = owned_by(call);
  if (!owned) co_return std::unexpected(owned.error());
  const auto changed =
      co_await async_client::change_configs(call.kafka, owned->owner, changes, validate_only);
  if (!changed) co_return std::unexpected(changed.error());
  co_return no_content();
}

}  // namespace

Task<HandlerResult> v3_configs(Call& call) {
  const auto owned = owned_by(call);
  if (!owned) co_return std::unexpected(owned.error());
  const auto reply = co_await async_client::describe_configs(call.kafka, owned->owner);
  if (!reply) co_return std::unexpected(reply.error());
  Json data = Json::array();
  for (const Config& config : reply->message.results[0].configs)
    data.push_back(config_json(call, *owned, config));
  co_return v3::list(call, owned->kind + "List", std::move(data));
}

// page_size counts topics, not settings. page_token is the first topic of the page.
Task<HandlerResult> v3_all_topic_configs(Call& call) {
  Fields query(call.query);
  const std::int64_t size = std::min(query.number("page_size", 1).value_or(kTopicsMax), kTopicsMax);
  const std::string token = query.text("page_token").value_or("");
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  std::vector<std::string> names;
  std::string next;
  async_client::TopicWalk walk(call.kafka, token);
  while (next.empty()) {
    const auto topics = co_await walk.next();
    if (!topics) co_return std::unexpected(topics.error());
    if (topics->empty()) break;
    for (const async_client::TopicRow& topic : *topics) {
      if (std::cmp_equal(names.size(), size)) next = topic.name;
      if (!next.empty()) break;
      names.push_back(topic.name);
    }
  }
  std::string data;
  for (std::size_t at = 0; at < names.size(); at += kTopicsAtOnce) {
    const std::vector<std::string> some(
        names.begin() + static_cast<std::ptrdiff_t>(at),
        names.begin() + static_cast<std::ptrdiff_t>(std::min(at + kTopicsAtOnce, names.size())));
    const auto reply = co_await async_client::describe_topic_configs(call.kafka, some);
    if (!reply) co_return std::unexpected(reply.error());
    for (const auto& topic : reply->message.results) {
      if (topic.error_code != wire::ErrorCode::none) continue;  // deleted since it was listed
      const Owned owned = topic_owned(call, std::string(topic.resource_name));
      for (const Config& config : topic.configs) {
        if (!data.empty()) data += ',';
        data += json::text_of(config_json(call, owned, config));
      }
    }
  }
  if (!next.empty()) {
    next = fmt::format("{}/topics/-/configs?page_size={}&page_token={}", v3::Resource::here(call).url, size,
                       percent_encoded(next));
  }
  co_return v3::page(call, "KafkaTopicConfigList", data, next);
}

Task<HandlerResult> v3_all_broker_configs(Call& call) {
  const std::vector<std::string> none;
  const auto metadata = co_await call.kafka.metadata(&none);
  if (!metadata) co_return std::unexpected(metadata.error());
  Json data = Json::array();
  for (const auto& broker : metadata->message.brokers) {
    const Owned owned = broker_owned(call, broker.node_id);
    const auto reply = co_await async_client::describe_configs(call.kafka, owned.owner);
    if (!reply) co_return std::unexpected(reply.error());
    for (const Config& config : reply->message.results[0].configs)
      data.push_back(config_json(call, owned, config));
  }
  co_return v3::list(call, "KafkaBrokerConfigList", std::move(data));
}

Task<HandlerResult> v3_config(Call& call) {
  const auto owned = owned_by(call);
  if (!owned) co_return std::unexpected(owned.error());
  const auto reply = co_await async_client::describe_configs(call.kafka, owned->owner);
  if (!reply) co_return std::unexpected(reply.error());
  const auto& configs = reply->message.results[0].configs;
  const auto found = std::ranges::find(configs, standard_setting_name(call.parts.back()),
                                       [](const Config& each) { return standard_setting_name(each.name); });
  if (found == configs.end())
    co_return reject(404, 40403, owned->owner.shown() + ": there is no setting " + call.parts.back());
  co_return json_response(config_json(call, *owned, *found));
}

Task<HandlerResult> v3_set_config(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  std::string value = fields.needed_text("value");  // clients use DELETE to restore the default
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  const std::vector<async_client::ConfigChange> changes{{call.parts.back(), std::move(value)}};
  co_return co_await change(call, changes);
}

Task<HandlerResult> v3_reset_config(Call& call) {
  const std::vector<async_client::ConfigChange> changes{{call.parts.back(), std::nullopt}};
  co_return co_await change(call, changes);
}

Task<HandlerResult> v3_alter_configs(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const bool validate_only = fields.truth("validate_only").value_or(false);
  std::vector<async_client::ConfigChange> changes;
  for (const json::JsonView& item : fields.needed_list("data")) {
    Fields one = fields.inner(item, fmt::format("data[{}]", changes.size()));
    const std::string operation = one.text("operation").value_or("SET");
    std::string name = one.needed_text("name");
    auto value = one.text("value");
    if (operation == "DELETE")
      value.reset();
    else if (operation != "SET")
      one.reject_field("operation", "must be SET or DELETE");
    else if (!value)
      one.reject_field("value", "is missing");
    changes.push_back({std::move(name), std::move(value)});
    fields.take_error(one);
  }
  if (changes.empty()) fields.reject_field("data", "must not be empty");
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  co_return co_await change(call, changes, validate_only);
}

}  // namespace esc::http
