#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "../acl_names.h"
#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/new_topic.h"
#include "esc/wire/api/create_partitions.h"
#include "esc/wire/api/delete_topics.h"
#include "v3.h"

namespace esc::http {

namespace {

using wire::ErrorCode;

constexpr std::int32_t kChangeTimeoutMs = 8'000;
constexpr std::int64_t kPageMax = 10'000;

Json topic_json(const Call& call, const async_client::TopicRow& topic) {
  const auto place = v3::Resource::topic(call, topic.name);
  Json json = place.begin("KafkaTopic");
  json["cluster_id"] = call.parts[0];
  json["topic_name"] = topic.name;
  json["is_internal"] = topic.internal;
  json["replication_factor"] = topic.replicas;
  json["partitions_count"] = topic.partitions;
  json["partitions"] = place.related("partitions");
  json["configs"] = place.related("configs");
  json["partition_reassignments"] = place.related("partitions/-/reassignment");
  return json;
}

std::vector<async_client::ConfigChange> configs_of(Fields& body) {
  std::vector<async_client::ConfigChange> configs;
  for (const json::JsonView& item : body.list("configs")) {
    Fields config = body.inner(item, fmt::format("configs[{}]", configs.size()));
    std::string name = config.needed_text("name");
    configs.push_back({std::move(name), config.text("value")});
    body.take_error(config);
  }
  return configs;
}

// Returns the names of the ACL operations that the caller may perform on the topic.
Json operations_on(const wire::MetadataResponse::Topic& topic) {
  const auto bits = static_cast<std::uint32_t>(topic.topic_authorized_operations);
  Json words = Json::array();
  for (std::size_t operation = 0; operation < kOperationWords.size(); ++operation) {
    if ((bits >> operation & 1) != 0) words.push_back(kOperationWords[operation]);
  }
  return words;
}

}  // namespace

// Lists all topics, or page_size topics starting at page_token.
Task<HandlerResult> v3_topics(Call& call) {
  Fields query(call.query);
  const auto page_size = query.number("page_size", 1);
  const std::string token = query.text("page_token").value_or("");
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const std::int64_t size = page_size ? std::min(*page_size, kPageMax) : INT32_MAX;
  async_client::TopicWalk walk(call.kafka, token);
  std::string data;
  std::int64_t count = 0;
  while (true) {
    const auto topics = co_await walk.next();
    if (!topics) co_return std::unexpected(topics.error());
    if (topics->empty()) co_return v3::page(call, "KafkaTopicList", data);
    for (const async_client::TopicRow& topic : *topics) {
      if (count++ == size) {
        const std::string next = v3::Resource::here(call).url + "/topics?page_size=" + std::to_string(size) +
                                 "&page_token=" + percent_encoded(topic.name);
        co_return v3::page(call, "KafkaTopicList", data, next);
      }
      if (!data.empty()) data += ',';
      data += json::text_of(topic_json(call, topic));
    }
  }
}

Task<HandlerResult> v3_create_topic(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  async_client::NewTopic wanted{.name = fields.needed_text("topic_name")};
  wanted.partitions = static_cast<std::int32_t>(fields.number("partitions_count", 1, INT32_MAX).value_or(-1));
  wanted.replicas = static_cast<std::int16_t>(fields.number("replication_factor", 1, INT16_MAX).value_or(-1));
  wanted.validate_only = fields.truth("validate_only").value_or(false);
  wanted.settings = configs_of(fields);
  if (const auto given = fields.any("replicas_assignments"); given && !given->members().empty())
    fields.reject_field(
        "replicas_assignments",
        "is not supported, because a partition is on all nodes of its Raft group: use partitions_count");
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  const auto created = co_await async_client::create_topic(call.kafka, wanted);
  if (!created) co_return std::unexpected(created.error());
  call.services.changes.note();
  co_return json_response(topic_json(call, *created), wanted.validate_only ? 200 : 201);
}

Task<HandlerResult> v3_topic(Call& call) {
  Fields query(call.query);
  const bool reports_operations = query.truth("include_authorized_operations").value_or(false);
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const auto metadata = co_await call.kafka.metadata_of(call.parts[1]);
  if (!metadata) co_return std::unexpected(metadata.error());
  const auto& topic = metadata->message.topics[0];
  async_client::TopicRow row{.name = call.parts[1],
                             .internal = topic.is_internal,
                             .partitions = static_cast<std::int32_t>(topic.partitions.size())};
  if (!topic.partitions.empty())
    row.replicas = static_cast<std::int32_t>(topic.partitions[0].replica_nodes.size());
  Json json = topic_json(call, row);
  if (reports_operations) json["authorized_operations"] = operations_on(topic);
  co_return json_response(json);
}

// Increases the number of partitions, which is the only supported change.
Task<HandlerResult> v3_change_topic(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const auto count = static_cast<std::int32_t>(fields.needed_number("partitions_count", 1, INT32_MAX));
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  const wire::CreatePartitionsRequest::Topic topic{.name = call.parts[1], .count = count};
  const wire::CreatePartitionsRequest request{.topics = {&topic, 1}, .timeout_ms = kChangeTimeoutMs};
  const auto code_of = [](const wire::CreatePartitionsResponse& response) {
    return async_client::code_of_one(response.results);
  };
  const auto reply = co_await call.kafka.ask<wire::CreatePartitionsResponse>(
      async_client::Place::to_change("topic " + call.parts[1]), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  if (const ErrorCode code = code_of(reply->message); code != ErrorCode::none) {
    const bool told = !reply->message.results.empty();
    co_return std::unexpected(async_client::error_of(
        code, "topic " + call.parts[1], told ? reply->message.results[0].error_message.value_or("") : ""));
  }
  call.services.changes.note();
  co_return co_await v3_topic(call);
}

Task<HandlerResult> v3_delete_topic(Call& call) {
  const wire::DeleteTopicsRequest::Topic by_topic{.name = call.parts[1]};
  const wire::String by_name = call.parts[1];
  const wire::DeleteTopicsRequest request{
      .topics = {&by_topic, 1}, .topic_names = {&by_name, 1}, .timeout_ms = kChangeTimeoutMs};
  const auto code_of = [](const wire::DeleteTopicsResponse& response) {
    return async_client::code_of_one(response.responses);
  };
  const auto reply = co_await call.kafka.ask<wire::DeleteTopicsResponse>(
      async_client::Place::to_change("topic " + call.parts[1]), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code != ErrorCode::none)
    co_return std::unexpected(async_client::error_of(code, "topic " + call.parts[1]));
  call.services.changes.note();
  co_return no_content();
}

}  // namespace esc::http
