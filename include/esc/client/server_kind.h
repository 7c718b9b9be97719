// Tells escd from Apache Kafka.
#pragma once

#include "esc/wire/api/api_versions.h"

namespace esc::client {

struct ServerKind {
  // True for escd. Kafka closes the connection at a request for one of escd's own
  // APIs.
  bool is_escd = false;
  std::int16_t metadata_version = 0;  // of Kafka with KRaft

  [[nodiscard]] static ServerKind of(const wire::ApiVersionsResponse& server) {
    for (const auto& feature : server.finalized_features)
      if (feature.name == "metadata.version") return {.metadata_version = feature.max_version_level};
    return {.is_escd = !server.finalized_features.empty()};
  }
};

}  // namespace esc::client
