// Reads and changes the settings of topics, brokers and consumer groups.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "esc/async_client/api_error.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/wire/api/describe_configs.h"

namespace esc::async_client {

// The resource that settings belong to: a topic, a consumer group, one broker or all brokers.
struct ConfigOwner {
  static constexpr std::int8_t kTopic = 2;  // Kafka's resource type codes
  static constexpr std::int8_t kBroker = 4;
  static constexpr std::int8_t kGroup = 32;

  std::int8_t type = kTopic;
  std::string name{};      // the topic, consumer group or broker id; empty for all brokers
  std::int32_t node = -1;  // the node that must receive the request; -1 for any node

  [[nodiscard]] static ConfigOwner topic(std::string name) {
    return {.type = kTopic, .name = std::move(name)};
  }
  [[nodiscard]] static ConfigOwner broker(std::int32_t id) {
    return {.type = kBroker, .name = std::to_string(id), .node = id};
  }
  [[nodiscard]] static ConfigOwner all_brokers() { return {.type = kBroker}; }

  // Returns a name for error messages, such as "topic orders".
  [[nodiscard]] std::string shown() const;
};

[[nodiscard]] Task<Outcome<client::Reply<wire::DescribeConfigsResponse>>> describe_configs(
    Kafka& kafka, const ConfigOwner& owner);
// Describes several topics in one request. The result for a deleted topic has an error code.
[[nodiscard]] Task<Outcome<client::Reply<wire::DescribeConfigsResponse>>> describe_topic_configs(
    Kafka& kafka, const std::vector<std::string>& topics);

// Returns true if the topic is compacted, so that its offsets may have gaps.
[[nodiscard]] Task<bool> is_compacted(Kafka& kafka, const std::string& topic);

struct ConfigChange {
  std::string name;
  std::optional<std::string> value;  // nullopt restores the default
};
[[nodiscard]] Task<Outcome<void>> change_configs(Kafka& kafka, const ConfigOwner& owner,
                                                 const std::vector<ConfigChange>& changes,
                                                 bool validate_only = false);

}  // namespace esc::async_client
