// Finds the last N records of a partition by reading them. Subtracting N from the end offset is not enough,
// because compaction and aborted transactions leave gaps in the offsets.
#pragma once

#include <cstdint>
#include <string>

#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/read.h"

namespace esc::async_client {

// For each partition, counts back `count` records from its offset in `ends`. Returns the offsets at which
// these records begin.
[[nodiscard]] Task<Outcome<Offsets>> begin_of_last(Kafka& kafka, const std::string& topic,
                                                   const Offsets& ends, std::int64_t count,
                                                   Isolation isolation = Isolation::read_uncommitted);

}  // namespace esc::async_client
