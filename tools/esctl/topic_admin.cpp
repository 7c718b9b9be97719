// topic create, topic alter, topic delete.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "cluster_client.h"
#include "commands.h"
#include "esc/catalog/node_settings.h"
#include "esc/wire/api/create_partitions.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/delete_topics.h"
#include "esc/wire/api/describe_configs.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "json.h"
#include "outcome.h"
#include "terminal.h"

namespace esc::esctl {

namespace {

using Config = wire::CreateTopicsRequest::Config;

constexpr std::size_t kTopicsPerDeletion = 200;

// The command line has been checked: every text is KEY=VALUE.
std::vector<Config> parse_configs(const std::vector<std::string>& texts) {
  std::vector<Config> configs;
  for (const std::string_view text : texts) {
    const auto equals = text.find('=');
    configs.push_back({text.substr(0, equals), text.substr(equals + 1)});
  }
  return configs;
}

void print_created(const Options& options, const TopicCreateOptions& topic, std::int32_t partitions,
                   bool existed) {
  const char* verb = existed ? "already exists" : topic.validate_only ? "can be created" : "created";
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("topic", topic.name).set("created", !existed && !topic.validate_only);
    json.set("validated_only", topic.validate_only).set("existed", existed);
    json.set("partitions", partitions >= 0 ? Json(partitions) : Json());
    fmt::print("{}\n", json.text());
    return;
  }
  if (partitions < 0) {
    fmt::print("Topic {} {}.\n", topic.name, verb);
  } else {
    fmt::print("Topic {} {}, {} partition{}.\n", topic.name, verb, partitions, partitions == 1 ? "" : "s");
  }
}

// Sets `topic.confirmed` if the user agrees to fewer replicas.
Status alter_settings(const Options& options, TopicAlterOptions& topic, bool validate_only) {
  using Request = wire::IncrementalAlterConfigsRequest;
  constexpr std::int8_t kDelete = 1;
  std::vector<Request::Resource::Config> configs;
  for (const Config& config : parse_configs(topic.set)) configs.push_back({config.name, 0, config.value});
  for (const std::string& key : topic.removed) configs.push_back({key, kDelete, std::nullopt});
  const bool changes_factor =
      std::ranges::any_of(configs, [](const auto& config) { return config.name == "replication.factor"; });
  if (changes_factor && topic.confirmed) configs.push_back({"reduce.replicas", 0, "true"});
  auto client = connect_controller(options.addresses(), options.deadline());
  if (!client) return std::unexpected(client.error());
  const Request::Resource wanted{
      .resource_type = catalog::kResourceTopic, .resource_name = topic.name, .configs = configs};
  const Request request{.resources = {&wanted, 1}, .validate_only = validate_only};
  const auto reply = client->call<wire::IncrementalAlterConfigsResponse>(request);
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.responses.size() != 1)
    return fail(Errc::corruption, "the response does not include the topic");
  const auto& answer = reply->message.responses.front();
  if (answer.error_code == wire::ErrorCode::policy_violation && changes_factor && !topic.confirmed &&
      ::isatty(STDIN_FILENO) != 0) {
    topic.confirmed = confirm_at_terminal(fmt::format("Delete replicas of topic {}?", topic.name));
    return topic.confirmed ? alter_settings(options, topic, validate_only)
                           : fail(Errc::busy, "nothing was changed");
  }
  if (answer.error_code != wire::ErrorCode::none) {
    return std::unexpected(server_error(fmt::format("cannot change topic {}", topic.name), answer.error_code,
                                        answer.error_message.value_or("")));
  }
  return {};
}

// `topic.partitions` is the number that there shall be.
Status add_partitions(const Options& options, const TopicAlterOptions& topic) {
  auto client = connect_controller(options.addresses(), options.deadline());
  if (!client) return std::unexpected(client.error());
  const wire::CreatePartitionsRequest::Topic wanted{
      .name = topic.name, .count = topic.partitions, .assignments = std::nullopt};
  const auto reply = client->call<wire::CreatePartitionsResponse>(wire::CreatePartitionsRequest{
      .topics = {&wanted, 1}, .timeout_ms = options.timeout_ms(), .validate_only = topic.validate_only});
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.results.size() != 1)
    return fail(Errc::corruption, "the response does not include the topic");
  const auto& answer = reply->message.results.front();
  if (answer.error_code == wire::ErrorCode::none) return {};
  return std::unexpected(server_error(
      fmt::format("cannot increase the partition count of topic {} to {}", topic.name, topic.partitions),
      answer.error_code, answer.error_message.value_or("")));
}

// What is not given is as it is of the topic that the new one shall be like.
Status fill_from(const Options& options, TopicCreateOptions& topic) {
  const Deadline deadline = options.deadline();
  const auto leaders = find_leaders(options.addresses(), topic.like, deadline);
  if (!leaders) return std::unexpected(leaders.error());
  if (topic.partitions < 0) topic.partitions = static_cast<std::int32_t>(leaders->leaders.size());
  auto client = connect_any(options.addresses(), deadline);
  if (!client) return std::unexpected(client.error());
  constexpr std::int8_t kSetForTopic = 1;  // config_source
  const wire::DescribeConfigsRequest::Resource wanted{.resource_type = catalog::kResourceTopic,
                                                      .resource_name = topic.like};
  const auto reply =
      client->call<wire::DescribeConfigsResponse>(wire::DescribeConfigsRequest{.resources = {&wanted, 1}});
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.results.size() != 1)
    return fail(Errc::corruption, "the response does not include the topic");
  const auto& answer = reply->message.results.front();
  if (answer.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot describe topic " + topic.like, answer.error_code, ""));
  for (const auto& config : answer.configs) {
    const std::string key = std::string(config.name) + "=";
    const bool given =
        std::ranges::any_of(topic.configs, [&](const std::string& text) { return text.starts_with(key); });
    if (config.config_source == kSetForTopic && config.value && !given)
      topic.configs.push_back(key + std::string(*config.value));
  }
  return {};
}

Result<Reply<wire::DeleteTopicsResponse>> request_deletion(const Options& options,
                                                           const std::vector<std::string>& names) {
  auto client = connect_controller(options.addresses(), options.deadline());
  if (!client) return std::unexpected(client.error());
  std::vector<wire::DeleteTopicsRequest::Topic> by_topic;
  for (const std::string& name : names) by_topic.push_back({.name = name, .topic_id = {}});
  const std::vector<wire::String> by_name(names.begin(), names.end());
  return client->call<wire::DeleteTopicsResponse>(wire::DeleteTopicsRequest{
      .topics = by_topic, .topic_names = by_name, .timeout_ms = options.timeout_ms()});
}

}  // namespace

Status topic_create(const Options& options, const TopicCreateOptions& asked) {
  TopicCreateOptions topic = asked;
  if (!topic.like.empty()) {
    if (Status status = fill_from(options, topic); !status) return status;
  }
  const auto configs = parse_configs(topic.configs);
  auto client = connect_controller(options.addresses(), options.deadline());
  if (!client) return std::unexpected(client.error());
  const wire::CreateTopicsRequest::Topic wanted{.name = topic.name,
                                                .num_partitions = topic.partitions,
                                                .replication_factor = topic.replication_factor,
                                                .assignments = {},
                                                .configs = configs};
  const wire::CreateTopicsRequest request{
      .topics = {&wanted, 1}, .timeout_ms = options.timeout_ms(), .validate_only = topic.validate_only};
  const auto reply = client->call<wire::CreateTopicsResponse>(request);
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.topics.size() != 1)
    return fail(Errc::corruption, "the response does not include the topic");
  const auto& answer = reply->message.topics.front();
  const bool existed = answer.error_code == wire::ErrorCode::topic_already_exists;
  if (answer.error_code != wire::ErrorCode::none && !(existed && topic.if_not_exists)) {
    return std::unexpected(server_error(fmt::format("cannot create topic {}", topic.name), answer.error_code,
                                        answer.error_message.value_or("")));
  }
  if (!existed && topic.replication_factor > 0 && answer.replication_factor > topic.replication_factor)
    fmt::print(
        stderr,
        "esctl: the replication factor is {}, because each partition is on all nodes of its Raft group\n",
        answer.replication_factor);
  // The response has no count if the user lacks DescribeConfigs on the topic.
  const std::int32_t partitions = answer.num_partitions >= 0 ? answer.num_partitions : topic.partitions;
  print_created(options, topic, existed ? -1 : partitions, existed);
  return {};
}

Status topic_alter(const Options& options, const TopicAlterOptions& asked) {
  TopicAlterOptions topic = asked;
  const bool changes_settings = !topic.set.empty() || !topic.removed.empty();
  if (!changes_settings && topic.partitions == 0)
    return fail(Errc::invalid_argument,
                "nothing to change: specify --partitions, --replicas, --set or --default");
  if (topic.partitions > 0 && changes_settings) {  // partitions cannot be removed if a setting then fails
    if (Status status = alter_settings(options, topic, /*validate_only=*/true); !status) return status;
  }
  if (topic.partitions > 0) {
    if (Status status = add_partitions(options, topic); !status) return status;
  }
  if (changes_settings) {
    if (Status status = alter_settings(options, topic, topic.validate_only); !status) return status;
  }
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("topic", topic.name).set("changed", !topic.validate_only);
    json.set("validated_only", topic.validate_only);
    fmt::print("{}\n", json.text());
  } else {
    fmt::print("Topic {} {}.\n", topic.name, topic.validate_only ? "can be changed" : "changed");
  }
  return {};
}

Status topic_delete(const Options& options, const TopicDeleteOptions& topics) {
  auto names = select_names(topics.selection, "topic", [&] { return options.session().topic_names(); });
  if (!names && names.error().code == Errc::not_found && topics.if_exists) names = std::vector<std::string>();
  if (!names) return std::unexpected(names.error());
  if (topics.selection.is_dry_run()) {
    print_matches(*names, counted(names->size(), "topic"), options.output == Output::json);
    return {};
  }
  Json deleted = Json::array();
  std::string text = names->empty() ? "No topic matches.\n" : "";
  Status status;
  for (const auto& part : in_parts(*names, kTopicsPerDeletion)) {
    const auto reply = request_deletion(options, part);
    if (!reply) {
      add_failure(status, reply.error());
      break;
    }
    for (const auto& result : reply->message.responses) {
      const std::string name(result.name.value_or("?"));
      const bool missing = result.error_code == wire::ErrorCode::unknown_topic_or_partition;
      if (missing && topics.if_exists) {
        text += fmt::format("Topic {} does not exist.\n", shown(name));
      } else if (result.error_code != wire::ErrorCode::none) {
        const auto detail =
            result.error_message.value_or(missing ? "to see all topics, run esctl topic list" : "");
        add_failure(status, server_error("cannot delete topic " + name, result.error_code,
                                         name.contains('*') ? kRegexHint : detail));
      } else {
        deleted.push(name);
        text += fmt::format("Topic {} deleted.\n", name);
      }
    }
  }
  if (options.output == Output::json && (status || !text.empty()))
    text = Json::object().set("deleted", std::move(deleted)).text() + "\n";
  fmt::print("{}", text);
  return status;
}

}  // namespace esc::esctl
