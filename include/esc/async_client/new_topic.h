// Creates topics for the REST API and the console.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/async_client/configs.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/topic_directory.h"

namespace esc::async_client {

struct NewTopic {
  std::string name;
  std::int32_t partitions = -1;  // -1 for the cluster's default
  std::int16_t replicas = -1;    // -1 for the cluster's default
  std::vector<ConfigChange> settings{};
  bool validate_only = false;
};

// Creates the topic and returns its description. With `validate_only`, the request is a dry run.
[[nodiscard]] Task<Outcome<TopicRow>> create_topic(Kafka& kafka, const NewTopic& wanted);

}  // namespace esc::async_client
