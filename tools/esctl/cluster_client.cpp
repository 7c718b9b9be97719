#include "cluster_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "esc/client/remedy.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/delete_topics.h"
#include "esc/wire/api/produce.h"
#include "outcome.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;
using wire::ErrorCode;

constexpr auto kRetryPause = std::chrono::milliseconds(10);
constexpr auto kControllerPause = std::chrono::milliseconds(50);
constexpr auto kControllerWaitMax = std::chrono::seconds(5);

// Empty when the topic exists now.
Result<ErrorCode> create_once(const Bootstrap& bootstrap, const RequestedTopic& requested,
                              Deadline deadline) {
  auto controller = connect_controller(bootstrap, deadline);
  if (!controller) return std::unexpected(controller.error());
  const wire::CreateTopicsRequest::Topic topic{.name = requested.name,
                                               .num_partitions = requested.partitions,
                                               .replication_factor = -1,
                                               .assignments = {},
                                               .configs = {}};
  const auto reply = controller->call<wire::CreateTopicsResponse>(
      wire::CreateTopicsRequest{.topics = {&topic, 1}, .timeout_ms = 2000, .validate_only = false});
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.topics.size() != 1)
    return fail(Errc::corruption,
                fmt::format("the response from {} does not include the topic", controller->address()));
  const auto& result = reply->message.topics[0];
  if (result.error_code == ErrorCode::topic_already_exists) return ErrorCode::none;
  if (result.error_code != ErrorCode::none && !client::passes(result.error_code)) {
    return std::unexpected(server_error(fmt::format("cannot create the topic {}", requested.name),
                                        result.error_code, result.error_message.value_or("")));
  }
  return result.error_code;
}

Result<TopicMap> map_topic(const Bootstrap& bootstrap, std::string_view topic, Deadline deadline,
                           client::BlockingCluster::View view) {
  auto found = cluster_at(bootstrap).find_topic(topic, deadline, view);
  if (found && found->error != ErrorCode::none)
    return std::unexpected(server_error(fmt::format("topic {}", topic), found->error, ""));
  return found;
}

}  // namespace

Result<Client> connect_any(const Bootstrap& bootstrap, Deadline deadline) {
  return cluster_at(bootstrap).any(deadline);
}

Result<Client> connect_controller(const Bootstrap& bootstrap, Deadline deadline) {
  client::BlockingCluster cluster = cluster_at(bootstrap);
  const auto wait = std::min<Clock::duration>((deadline - Clock::now()) / 2, kControllerWaitMax);
  const Deadline retries_end = Clock::now() + wait;
  do {
    auto any = cluster.any(deadline);
    if (!any) return any;
    const auto metadata = metadata_of(*any, {});
    if (!metadata) return std::unexpected(metadata.error());
    const std::string address = client::address_in(metadata->message, metadata->message.controller_id);
    if (address == any->address()) return any;
    if (!address.empty()) {
      auto controller = connect_to(address, std::min<Deadline>(deadline, Clock::now() + wait));
      if (controller) controller->set_deadline(deadline);
      if (controller || !is_transient(controller.error())) return controller;
    }
    std::this_thread::sleep_for(kControllerPause);
  } while (Clock::now() < retries_end);
  return cluster.controller(deadline);
}

Result<TopicMap> find_leaders(const Bootstrap& bootstrap, std::string_view topic, Deadline deadline) {
  return map_topic(bootstrap, topic, deadline, client::BlockingCluster::View::of_one);
}

Result<TopicMaps> find_leaders_of(const Bootstrap& bootstrap, const std::vector<std::string>& topics,
                                  Deadline deadline) {
  auto client = connect_any(bootstrap, deadline);
  if (!client) return std::unexpected(client.error());
  const auto metadata = metadata_of(*client, topics);
  if (!metadata) return std::unexpected(metadata.error());
  return leaders_in(metadata->message);
}

TopicMaps leaders_in(const wire::MetadataResponse& metadata) {
  TopicMaps maps;
  for (const auto& topic : metadata.topics) {
    if (topic.error_code == ErrorCode::none && topic.name)
      maps.emplace(*topic.name, client::map_of(metadata, topic));
  }
  return maps;
}

Result<TopicMap> ensure_topic(const Bootstrap& bootstrap, const RequestedTopic& requested,
                              Deadline deadline) {
  Error last{Errc::timeout, fmt::format("topic {} has no leaders yet", requested.name)};
  do {
    // Each node reports only the leaders that it can reach.
    auto leaders = map_topic(bootstrap, requested.name, deadline, client::BlockingCluster::View::of_all);
    if (leaders && leaders->complete()) return leaders;
    if (!leaders) last = leaders.error();
    if (!leaders && leaders.error().code == Errc::not_found) {
      const auto created = create_once(bootstrap, requested, deadline);
      if (!created) last = created.error();
      if (!created && created.error().code == Errc::invalid_argument) break;
      if (created && *created == ErrorCode::none) continue;
    }
    std::this_thread::sleep_for(kRetryPause);
  } while (Clock::now() < deadline);
  return std::unexpected(last);
}

void delete_topic(const Bootstrap& bootstrap, std::string_view topic, Deadline deadline) {
  auto controller = connect_controller(bootstrap, deadline);
  if (!controller) return;
  const wire::DeleteTopicsRequest::Topic by_topic{.name = topic, .topic_id = {}};
  const wire::String by_name = topic;
  (void)controller->call<wire::DeleteTopicsResponse>(
      wire::DeleteTopicsRequest{.topics = {&by_topic, 1}, .topic_names = {&by_name, 1}, .timeout_ms = 2000});
}

Result<Produced> produce(Client& client, const ProduceTarget& target, ByteView batch) {
  const wire::ProduceRequest::Partition partition{target.partition, batch};
  const wire::ProduceRequest::Topic topic{
      .name = target.topic, .topic_id = {}, .partition_data = {&partition, 1}};
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = target.timeout_ms;
  request.topic_data = {&topic, 1};
  constexpr std::int16_t kByName = 9;  // later versions know topics by their ids
  const auto reply = client.call_at<wire::ProduceResponse>(request, kByName);
  if (!reply) return std::unexpected(reply.error());
  const auto& topics = reply->message.responses;
  if (topics.size() != 1 || topics[0].partition_responses.size() != 1)
    return fail(Errc::corruption,
                fmt::format("the response from {} does not include the partition", client.address()));
  const auto& answer = topics[0].partition_responses[0];
  return Produced{answer.error_code, answer.base_offset};
}

}  // namespace esc::esctl
