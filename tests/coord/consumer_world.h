// Members whose partitions the coordinator assigns, and topics that a test changes.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "world.h"

namespace esc::coord::test {

struct FakeTopics final : Topics {
  struct Topic {
    wire::Uuid id;
    std::int32_t partitions = 0;
  };
  [[nodiscard]] std::uint64_t version() const override { return changes; }
  [[nodiscard]] std::optional<TopicInfo> find(std::string_view name) const override {
    const auto found = topics.find(name);
    if (found == topics.end()) return std::nullopt;
    return TopicInfo{found->first, found->second.id, found->second.partitions};
  }
  [[nodiscard]] std::optional<TopicInfo> find(const wire::Uuid& id) const override {
    for (const auto& [name, topic] : topics) {
      if (topic.id == id) return TopicInfo{name, topic.id, topic.partitions};
    }
    return std::nullopt;
  }
  void each(const std::function<void(const TopicInfo&)>& visit) const override {
    for (const auto& [name, topic] : topics) visit({name, topic.id, topic.partitions});
  }
  [[nodiscard]] bool shows(const Viewer& viewer, std::string_view name) const override {
    return !hidden.contains({viewer.principal, std::string(name)});
  }

  // Creates the topic, or lets it grow.
  void set(const std::string& name, std::int32_t partitions) {
    ++changes;
    Topic& topic = topics[name];
    if (topic.partitions == 0) topic.id.bytes[15] = static_cast<std::byte>(++ids);
    topic.partitions = partitions;
  }
  void remove(const std::string& name) {
    ++changes;
    topics.erase(name);
  }

  std::map<std::string, Topic, std::less<>> topics;
  std::set<std::pair<std::string, std::string>> hidden;  // from which principal, which topic
  std::uint64_t changes = 1;
  int ids = 0;
};

// A client of the consumer protocol (KIP-848) that applies each assignment immediately.
struct Consumer {
  std::string id;
  std::optional<std::string> instance;
  std::vector<std::string> topics = {"orders"};
  std::string pattern;
  std::string assignor;
  std::string principal;
  std::int32_t epoch = 0;
  std::int32_t heartbeat_ms = 0;
  Partitions owned;
  bool news = false;  // what it owns has changed since it said so
};

// "orders:0,1 payments:2"
inline std::string text(const Topics& topics, const Partitions& partitions) {
  std::string text;
  const TopicPartition* before = nullptr;
  for (const TopicPartition& each : partitions) {
    const auto topic = topics.find(each.topic);
    const std::string name = topic ? std::string(topic->name) : "?";
    if (before != nullptr && before->topic == each.topic)
      text += ",";
    else
      text += (text.empty() ? "" : " ") + name + ":";
    text += std::to_string(each.index);
    before = &each;
  }
  return text;
}

struct WithTopics {
  FakeTopics topics;
};

struct ConsumerWorld : WithTopics, World {
  explicit ConsumerWorld(const Options& options = {.initial_rebalance_delay = 0}) : World(options, topics) {
    topics.set("orders", 4);
  }

  // What the member says next; `change` may lie.
  Token send(const Consumer& consumer,
             const std::function<void(wire::ConsumerGroupHeartbeatRequest&)>& change = nullptr) {
    wire::ConsumerGroupHeartbeatRequest request;
    const std::vector<std::string_view> names(consumer.topics.begin(), consumer.topics.end());
    std::vector<wire::ConsumerGroupHeartbeatRequest::TopicPartitions> owned;
    std::vector<std::int32_t> indexes;
    indexes.reserve(consumer.owned.size());
    for (const TopicPartition& each : consumer.owned) {
      indexes.push_back(each.index);
      owned.push_back({each.topic, {&indexes.back(), 1}});
    }
    request.group_id = "g";
    request.member_id = consumer.id;
    request.member_epoch = consumer.epoch;
    if (consumer.instance) request.instance_id = *consumer.instance;
    if (consumer.epoch == 0) {
      request.rebalance_timeout_ms = kRebalanceMs;
      request.subscribed_topic_names = names;
      request.subscribed_topic_regex = consumer.pattern;
      if (!consumer.assignor.empty()) request.server_assignor = consumer.assignor;
    }
    if (consumer.epoch == 0 || consumer.news) request.topic_partitions = owned;
    if (change) change(request);
    const std::string unique = "m" + std::to_string(++uniques);
    at_now().consumer_heartbeat(++token, request,
                                {1, "client", "/host", unique, {consumer.principal, "host"}});
    pump();
    return token;
  }
  // Takes in the answer. False: there is none yet.
  bool take(Consumer& consumer, Token asked) {
    if (!answered(asked)) return false;
    const Response& result = answer(asked);
    if (result.code == ErrorCode::unknown_member_id || result.code == ErrorCode::fenced_member_epoch) {
      consumer.epoch = 0;
      consumer.owned.clear();
    }
    if (result.code != ErrorCode::none) return true;
    consumer.epoch = result.generation;
    consumer.heartbeat_ms = result.heartbeat_interval_ms;
    consumer.news = result.partitions && *result.partitions != consumer.owned;
    if (result.partitions) consumer.owned = *result.partitions;
    return true;
  }
  ErrorCode beat(Consumer& consumer) {
    const Token asked = send(consumer);
    EXPECT_TRUE(take(consumer, asked));
    return code(asked);
  }
  // Everybody's heartbeats, until nothing changes any more.
  void calm(std::vector<Consumer*> consumers) {
    for (int round = 0; round < 20; ++round) {
      now += 100 * kMillisecond;
      for (Consumer* each : consumers) EXPECT_EQ(beat(*each), ErrorCode::none);
    }
  }
  ErrorCode leave_for(Consumer& consumer, std::int32_t epoch) {
    consumer.epoch = epoch;
    return code(send(consumer, [](auto& request) { request.topic_partitions.reset(); }));
  }
  [[nodiscard]] std::string owned(const Consumer& consumer) const { return text(topics, consumer.owned); }
};

}  // namespace esc::coord::test
