#include "esc/async_client/configs.h"

#include "esc/wire/api/incremental_alter_configs.h"

namespace esc::async_client {

namespace {

using wire::ErrorCode;

constexpr std::int8_t kSet = 0;
constexpr std::int8_t kDelete = 1;

}  // namespace

std::string ConfigOwner::shown() const {
  if (type == kTopic) return "topic " + name;
  if (type == kGroup) return "consumer group " + name;
  return name.empty() ? "all brokers" : "broker " + name;
}

Task<Outcome<client::Reply<wire::DescribeConfigsResponse>>> describe_configs(Kafka& kafka,
                                                                             const ConfigOwner& owner) {
  const wire::DescribeConfigsRequest::Resource resource{.resource_type = owner.type,
                                                        .resource_name = owner.name};
  wire::DescribeConfigsRequest request;
  request.resources = {&resource, 1};
  request.include_synonyms = true;
  request.include_documentation = true;
  const auto code_of = [](const wire::DescribeConfigsResponse& response) {
    return code_of_one(response.results);
  };
  const Place place = owner.node < 0 ? Place::any_node() : Place::node(owner.node);
  auto reply = co_await kafka.ask<wire::DescribeConfigsResponse>(place, request, code_of);
  if (!reply) co_return std::unexpected(std::move(reply.error()));
  if (const ErrorCode code = code_of(reply->message); code != ErrorCode::none)
    co_return std::unexpected(error_of(code, owner.shown()));
  co_return std::move(*reply);
}

Task<Outcome<client::Reply<wire::DescribeConfigsResponse>>> describe_topic_configs(
    Kafka& kafka, const std::vector<std::string>& topics) {
  std::vector<wire::DescribeConfigsRequest::Resource> resources;
  for (const std::string& topic : topics)
    resources.push_back({.resource_type = ConfigOwner::kTopic, .resource_name = topic});
  wire::DescribeConfigsRequest request;
  request.resources = resources;
  request.include_synonyms = true;
  co_return co_await kafka.ask<wire::DescribeConfigsResponse>(Place::any_node(), request);
}

Task<bool> is_compacted(Kafka& kafka, const std::string& topic) {
  const auto reply = co_await describe_configs(kafka, ConfigOwner::topic(topic));
  if (!reply) co_return false;
  for (const auto& config : reply->message.results[0].configs) {
    if (config.name == "cleanup.policy") co_return config.value.value_or("").contains("compact");
  }
  co_return false;
}

Task<Outcome<void>> change_configs(Kafka& kafka, const ConfigOwner& owner,
                                   const std::vector<ConfigChange>& changes, bool validate_only) {
  std::vector<wire::IncrementalAlterConfigsRequest::Resource::Config> configs;
  for (const ConfigChange& change : changes)
    configs.push_back({change.name, change.value ? kSet : kDelete, change.value});
  const wire::IncrementalAlterConfigsRequest::Resource resource{
      .resource_type = owner.type, .resource_name = owner.name, .configs = configs};
  const wire::IncrementalAlterConfigsRequest request{.resources = {&resource, 1},
                                                     .validate_only = validate_only};
  const auto code_of = [](const wire::IncrementalAlterConfigsResponse& response) {
    return code_of_one(response.responses);
  };
  const auto reply =
      co_await kafka.ask<wire::IncrementalAlterConfigsResponse>(Place::any_node(), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code == ErrorCode::none) co_return Outcome<void>();
  const bool told = !reply->message.responses.empty();
  co_return std::unexpected(
      error_of(code, owner.shown(), told ? reply->message.responses[0].error_message.value_or("") : ""));
}

}  // namespace esc::async_client
