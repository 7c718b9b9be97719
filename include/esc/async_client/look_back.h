// Finds the last N records of a partition by reading them. Subtracting N from the end offset is not enough,
// because compaction and aborted transactions leave gaps in the offsets.
#pragma once

#include <cstdint>
#include <string>

#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/read.h"

namespace esc::async_client {

// Returns the offset at which the last `count` records before `ends` begin in each partition.
[[nodiscard]] Task<Outcome<Offsets>> begin_of_last(Kafka& kafka, const std::string& topic,
                                                   const Offsets& ends, std::int64_t count,
                                                   Isolation isolation = Isolation::read_uncommitted);

}  // namespace esc::async_client
