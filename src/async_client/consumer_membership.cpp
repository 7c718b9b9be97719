#include "esc/async_client/consumer_membership.h"

#include <algorithm>
#include <chrono>

#include "esc/base/base64.h"
#include "esc/base/random_bytes.h"
#include "esc/wire/api/consumer_group_heartbeat.h"

namespace esc::async_client {

namespace {

using wire::ErrorCode;
using BeatRequest = wire::ConsumerGroupHeartbeatRequest;
using Beat = wire::ConsumerGroupHeartbeatResponse;

constexpr std::int32_t kJoins = 0;
constexpr std::int32_t kLeaves = -1;
constexpr std::int32_t kRebalanceTimeoutMs = 60'000;
constexpr Nanos kRetryPause = 1 * kSecond;
constexpr Nanos kResponseTimeout = 5 * kSecond;  // how long joined() waits

std::string new_member_id() {
  std::string id = to_base64(random_bytes(16)).substr(0, 22);
  std::ranges::replace(id, '+', '-');
  std::ranges::replace(id, '/', '_');
  return id;
}

}  // namespace

ConsumerMembership::ConsumerMembership(std::shared_ptr<Kafka> kafka, std::string group,
                                       Subscription subscription)
    : kafka_(std::move(kafka)),
      group_(std::move(group)),
      subscription_(std::move(subscription)),
      id_(new_member_id()),
      changed_(kafka_->context()) {
  living_.run(live());
}

Task<void> ConsumerMembership::live() {
  while (true) {
    auto pause = co_await beat();
    failure_.reset();
    if (!pause) failure_ = std::move(pause.error());
    if (failure_ || !std::exchange(responded_, true)) changed_.ring();
    const std::shared_ptr<Kafka> kafka = kafka_;
    co_await kafka->pause(pause.value_or(kRetryPause));
  }
}

Task<Outcome<void>> ConsumerMembership::resolve_topic_names() {
  const std::shared_ptr<Kafka> kafka = kafka_;
  const auto metadata =
      co_await kafka->metadata(subscription_.pattern.empty() ? &subscription_.topics : nullptr);
  if (!metadata) co_return std::unexpected(metadata.error());
  for (const auto& topic : metadata->message.topics) names_[topic.topic_id] = topic.name.value_or("");
  co_return Outcome<void>();
}

Task<Outcome<Nanos>> ConsumerMembership::beat() {
  const std::vector<wire::String> topics(subscription_.topics.begin(), subscription_.topics.end());
  std::vector<BeatRequest::TopicPartitions> owned;
  std::map<wire::Uuid, std::vector<std::int32_t>> by_topic;
  for (const auto& [id, name] : names_) {
    for (const PartitionRef& spot : partitions_) {
      if (spot.topic == name) by_topic[id].push_back(spot.partition);
    }
  }
  for (const auto& [id, indexes] : by_topic) owned.push_back({.topic_id = id, .partitions = indexes});
  BeatRequest request{.group_id = group_, .member_id = id_, .member_epoch = epoch_};
  if (epoch_ == kJoins) {
    request.rebalance_timeout_ms = kRebalanceTimeoutMs;
    if (subscription_.pattern.empty()) request.subscribed_topic_names = wire::Array<wire::String>(topics);
    if (!subscription_.pattern.empty()) request.subscribed_topic_regex = subscription_.pattern;
  }
  if (reports_partitions_) request.topic_partitions = wire::Array<BeatRequest::TopicPartitions>(owned);
  const auto code_of = [](const Beat& response) { return response.error_code; };
  const std::shared_ptr<Kafka> kafka = kafka_;
  const auto reply = co_await kafka->ask<Beat>(Place::coordinator(group_), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const Beat& answer = reply->message;
  if (answer.error_code == ErrorCode::unknown_member_id ||
      answer.error_code == ErrorCode::fenced_member_epoch) {
    epoch_ = kJoins;  // the member was fenced and has lost its partitions
    partitions_.clear();
    ++version_;
    reports_partitions_ = true;
    co_return Nanos{0};
  }
  if (answer.error_code != ErrorCode::none)
    co_return std::unexpected(
        error_of(answer.error_code, "consumer group " + group_, answer.error_message.value_or("")));
  epoch_ = answer.member_epoch;
  reports_partitions_ = false;
  if (!answer.assignment) co_return answer.heartbeat_interval_ms* kMillisecond;
  const auto known = [this](const auto& topic) { return names_.contains(topic.topic_id); };
  if (!std::ranges::all_of(answer.assignment->topic_partitions, known)) {
    const auto learnt = co_await resolve_topic_names();
    if (!learnt) co_return std::unexpected(learnt.error());
  }
  std::set<PartitionRef> partitions;
  for (const auto& topic : answer.assignment->topic_partitions) {
    for (const std::int32_t index : topic.partitions) partitions.insert({names_[topic.topic_id], index});
  }
  if (partitions == partitions_) co_return answer.heartbeat_interval_ms* kMillisecond;
  partitions_ = std::move(partitions);
  ++version_;
  changed_.ring();
  reports_partitions_ = true;  // acknowledge at once, because other members wait for revoked partitions
  co_return Nanos{0};
}

Task<Outcome<void>> ConsumerMembership::joined() {
  co_await changed_.wait(kResponseTimeout);
  if (failure_ && !failure_->passes) co_return std::unexpected(*failure_);
  co_return Outcome<void>();
}

Task<void> ConsumerMembership::changed_since(std::uint64_t version, Nanos at_most) {
  if (version_ == version && !failure_) co_await changed_.wait(at_most);
}

Task<void> ConsumerMembership::leave() {
  living_.clear();
  const BeatRequest request{.group_id = group_, .member_id = id_, .member_epoch = kLeaves};
  const auto code_of = [](const Beat& response) { return response.error_code; };
  const std::shared_ptr<Kafka> kafka = kafka_;
  (void)co_await kafka->ask<Beat>(Place::coordinator(group_), request, code_of);
}

}  // namespace esc::async_client
