#include "esc/async_client/new_topic.h"

#include <algorithm>

#include "esc/wire/api/create_topics.h"

namespace esc::async_client {

namespace {

constexpr std::int32_t kCreateWithinMs = 8'000;

}  // namespace

Task<Outcome<TopicRow>> create_topic(Kafka& kafka, const NewTopic& wanted) {
  std::vector<wire::CreateTopicsRequest::Config> configs;
  for (const ConfigChange& setting : wanted.settings) configs.push_back({setting.name, setting.value});
  const wire::CreateTopicsRequest::Topic topic{.name = wanted.name,
                                               .num_partitions = wanted.partitions,
                                               .replication_factor = wanted.replicas,
                                               .assignments = {},
                                               .configs = configs};
  const wire::CreateTopicsRequest request{
      .topics = {&topic, 1}, .timeout_ms = kCreateWithinMs, .validate_only = wanted.validate_only};
  const auto code_of = [](const wire::CreateTopicsResponse& response) {
    return code_of_one(response.topics);
  };
  const std::string what = "topic " + wanted.name;
  const auto reply = co_await kafka.ask<wire::CreateTopicsResponse>(Place::to_change(what), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const auto& topics = reply->message.topics;
  if (const wire::ErrorCode code = code_of(reply->message); code != wire::ErrorCode::none) {
    const std::string_view why = topics.empty() ? "" : topics[0].error_message.value_or("");
    co_return std::unexpected(error_of(code, what, why));
  }
  co_return TopicRow{.name = wanted.name,
                     .partitions = std::max({topics[0].num_partitions, wanted.partitions, 0}),
                     .replicas = std::max<std::int32_t>(topics[0].replication_factor, 0)};
}

}  // namespace esc::async_client
