// Topic operations that REST v3 lacks: deleting records, and creating a topic with the settings of another.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "../handlers.h"
#include "../parameters.h"
#include "../services.h"
#include "esc/async_client/configs.h"
#include "esc/async_client/new_topic.h"
#include "esc/async_client/points.h"
#include "esc/base/moment.h"
#include "esc/wire/api/delete_records.h"

namespace esc::http {

namespace {

using wire::ErrorCode;

constexpr std::int32_t kDeleteWithinMs = 8'000;
constexpr std::int8_t kSetForTopic = 1;  // DYNAMIC_TOPIC_CONFIG in DescribeConfigs

// Deletes the partition's records before `offset` on all nodes.
Task<Outcome<void>> delete_before(Kafka& kafka, const async_client::PartitionRef& spot, std::int64_t offset) {
  const wire::DeleteRecordsRequest::Partition partition{.partition_index = spot.partition, .offset = offset};
  const wire::DeleteRecordsRequest::Topic topic{.name = spot.topic, .partitions = {&partition, 1}};
  const wire::DeleteRecordsRequest request{.topics = {&topic, 1}, .timeout_ms = kDeleteWithinMs};
  const auto code_of = [](const wire::DeleteRecordsResponse& response) {
    return async_client::code_of_partition(response.topics);
  };
  const async_client::Place leader =
      async_client::Place::leader(spot.topic, spot.partition);  // idempotent, so retries are safe
  const auto reply = co_await kafka.ask<wire::DeleteRecordsResponse>(leader, request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code == ErrorCode::none) co_return Outcome<void>();
  const bool compacted = code == ErrorCode::policy_violation;
  co_return std::unexpected(async_client::error_of(
      code, fmt::format("partition {} of topic {}", spot.partition, spot.topic),
      compacted ? "records cannot be deleted from a compacted topic. Delete the topic and create it again"
                : ""));
}

Task<Outcome<std::vector<async_client::ConfigChange>>> settings_of(Kafka& kafka, const std::string& topic) {
  const async_client::ConfigOwner owner = async_client::ConfigOwner::topic(topic);
  const auto reply = co_await async_client::describe_configs(kafka, owner);
  if (!reply) co_return std::unexpected(reply.error());
  std::vector<async_client::ConfigChange> settings;
  for (const auto& config : reply->message.results[0].configs) {
    if (config.config_source == kSetForTopic && config.value)
      settings.push_back({std::string(config.name), std::string(*config.value)});
  }
  co_return std::move(settings);
}

}  // namespace

// The body has "before", "partitions" and "execute". Without "execute", the request is a dry run.
Task<HandlerResult> api_empty_topic(Call& call) {
  const std::string& topic = call.parts[0];
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const Point before = wanted_point(fields, "before", Point());
  const bool execute = fields.truth("execute").value_or(false);
  const std::set<std::int32_t> only = wanted_partitions(fields);
  if (const auto read = fields.check(call.query); !read) co_return std::unexpected(read.error());
  const auto ends = co_await ends_of(call.kafka, topic, only);
  if (!ends) co_return std::unexpected(ends.error());
  const auto firsts = co_await async_client::offsets_of(call.kafka, topic, kPartitionStart, *ends);
  if (!firsts) co_return std::unexpected(firsts.error());
  const auto targets =
      co_await async_client::offsets_of(call.kafka, topic, before, *ends, Point::Use::deletion);
  if (!targets) co_return std::unexpected(targets.error());
  std::int64_t events = 0;
  Json list = Json::array();
  for (const auto& [spot, to] : *targets) {
    const std::int64_t first = firsts->at(spot);
    // The preview deletes up to the first offset. That changes nothing, but passes the broker's checks.
    if (to > first) {
      const auto deleted = co_await delete_before(call.kafka, spot, execute ? to : first);
      if (!deleted) co_return std::unexpected(deleted.error());
    }
    events += std::max<std::int64_t>(to - first, 0);
    list.push_back({{"partition", spot.partition}, {"first", first}, {"to", to}});
  }
  if (execute) call.services.changes.note();
  Json json = {{"topic", topic}, {"executed", execute}, {"events", events}};
  json["partitions"] = std::move(list);
  co_return json_response(json);
}

// The body has "name", "partitions" and "settings". Omitted values are copied from the source topic.
Task<HandlerResult> api_copy_topic(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const std::string name = fields.needed_text("name");
  const auto wanted = fields.number("partitions", 1, INT32_MAX);
  std::vector<async_client::ConfigChange> others;
  if (const auto settings = fields.any("settings")) {
    if (!settings->is_object()) fields.reject_field("settings", "must be an object");
    for (const auto& [key, value] : settings->members())
      others.push_back({key, plain_setting(key, value.string().value_or(std::string(value.text())))});
  }
  if (const auto read = fields.check(call.query); !read) co_return std::unexpected(read.error());
  const auto metadata = co_await call.kafka.metadata_of(call.parts[0]);
  if (!metadata) co_return std::unexpected(metadata.error());
  auto settings = co_await settings_of(call.kafka, call.parts[0]);
  if (!settings) co_return std::unexpected(settings.error());
  for (async_client::ConfigChange& other : others) {
    const auto same = std::ranges::find(*settings, other.name, &async_client::ConfigChange::name);
    if (same != settings->end()) settings->erase(same);
    settings->push_back(std::move(other));
  }
  const std::int64_t partitions = wanted.value_or(std::ssize(metadata->message.topics[0].partitions));
  const async_client::NewTopic topic{
      .name = name, .partitions = static_cast<std::int32_t>(partitions), .settings = *std::move(settings)};
  const auto created = co_await async_client::create_topic(call.kafka, topic);
  if (!created) co_return std::unexpected(created.error());
  call.services.changes.note();
  Json json = {{"name", name}, {"partitions", partitions}};
  json["settings"] = Json::object();
  for (const async_client::ConfigChange& setting : topic.settings)
    json["settings"][setting.name] = setting.value.value_or("");
  co_return json_response(json, 201);
}

}  // namespace esc::http
