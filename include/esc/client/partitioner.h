// Maps a record key to a partition in the same way as Kafka's Java producer.
#pragma once

#include <cstdint>
#include <string_view>

namespace esc::client {

// Returns the key's murmur2 hash, with the sign bit cleared, modulo `partitions`.
[[nodiscard]] std::int32_t partition_of(std::string_view key, std::int32_t partitions);

}  // namespace esc::client
