// A topic that somebody wants, as REST and the console make it.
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
  std::int32_t partitions = -1;  // -1: as the cluster is configured
  std::int16_t replicas = -1;    // likewise
  std::vector<ConfigChange> settings{};
  bool validate_only = false;
};

// As it is made, or would be.
[[nodiscard]] Task<Outcome<TopicRow>> create_topic(Kafka& kafka, const NewTopic& wanted);

}  // namespace esc::async_client
