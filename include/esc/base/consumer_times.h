// The timing settings of a consumer group that uses server-side assignment (KIP-848). The catalog stores them
// for each consumer group, and the group coordinator applies them.
#pragma once

#include <cstdint>

namespace esc {

struct ConsumerTimes {
  std::int32_t session_timeout_ms = 45'000;
  std::int32_t heartbeat_interval_ms = 5'000;  // sent to members in heartbeat responses
};

}  // namespace esc
