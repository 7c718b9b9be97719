// Queries the Raft groups of partitions.
#pragma once

#include <string>
#include <vector>

#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/wire/api/node_status.h"

namespace esc::async_client {

// Returns a response for NodeStatusResponse::placement_of(). It is empty if the request fails.
[[nodiscard]] Task<client::Reply<wire::NodeStatusResponse>> topic_placements(
    Kafka& kafka, const std::vector<std::string>& topics);

}  // namespace esc::async_client
