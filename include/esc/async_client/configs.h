// Settings of topics and brokers, read and changed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "esc/async_client/api_error.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/wire/api/describe_configs.h"

namespace esc::async_client {

// Whose settings they are.
struct ConfigOwner {
  static constexpr std::int8_t kTopic = 2;  // Kafka's numbers
  static constexpr std::int8_t kBroker = 4;

  std::int8_t type = kTopic;
  std::string name{};      // without one: all brokers
  std::int32_t node = -1;  // only this one knows them

  [[nodiscard]] static ConfigOwner topic(std::string name) {
    return {.type = kTopic, .name = std::move(name)};
  }
  [[nodiscard]] static ConfigOwner broker(std::int32_t id) {
    return {.type = kBroker, .name = std::to_string(id), .node = id};
  }
  [[nodiscard]] static ConfigOwner all_brokers() { return {.type = kBroker}; }

  // "topic orders"
  [[nodiscard]] std::string shown() const;
};

[[nodiscard]] Task<Outcome<client::Reply<wire::DescribeConfigsResponse>>> describe_configs(
    Kafka& kafka, const ConfigOwner& owner);
// Of many topics; one that is gone meanwhile has an error code.
[[nodiscard]] Task<Outcome<client::Reply<wire::DescribeConfigsResponse>>> describe_topic_configs(
    Kafka& kafka, const std::vector<std::string>& topics);

// Offsets of its events have gaps between them.
[[nodiscard]] Task<bool> is_compacted(Kafka& kafka, const std::string& topic);

struct ConfigChange {
  std::string name;
  std::optional<std::string> value;  // nothing: back to the default
};
[[nodiscard]] Task<Outcome<void>> change_configs(Kafka& kafka, const ConfigOwner& owner,
                                                 const std::vector<ConfigChange>& changes,
                                                 bool validate_only = false);

}  // namespace esc::async_client
