// Where the last events of a topic are. Compaction and aborted transactions leave gaps between their offsets,
// so nobody can count back by these.
#pragma once

#include <cstdint>
#include <string>

#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/read.h"

namespace esc::async_client {

// Where the last `count` events of each partition begin.
[[nodiscard]] Task<Outcome<Offsets>> begin_of_last(Kafka& kafka, const std::string& topic,
                                                   const Offsets& ends, std::int64_t count,
                                                   Isolation isolation = Isolation::read_uncommitted);

}  // namespace esc::async_client
