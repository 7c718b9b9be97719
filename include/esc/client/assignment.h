// Decodes the partition assignment of a consumer group member.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "esc/base/bytes.h"

namespace esc::client {

// Maps a topic name to the assigned partitions.
using Assignment = std::map<std::string, std::vector<std::int32_t>>;

// Parses Kafka's ConsumerProtocolAssignment, which only the protocol type "consumer" uses. If the input is
// truncated, returns the part that could be read.
[[nodiscard]] Assignment parse_assignment(ByteView bytes);

}  // namespace esc::client
