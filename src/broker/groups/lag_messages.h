// The messages with which a node asks the leader of a Raft group for consumer lag (docs/formats/peer.md).
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "esc/base/ids.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

inline constexpr std::size_t kLagPositionsMax = 256;  // per request, so that the response fits on every link

struct LagRequest {
  struct Position {
    PartitionId partition;
    std::int64_t committed = -1;
    static void describe(auto& fields, auto& self) { fields(self.partition, self.committed); }
  };
  std::uint32_t batch_bytes_max = 0;
  std::vector<Position> positions{};
  static void describe(auto& fields, auto& self) { fields(self.batch_bytes_max, self.positions); }
};

// The lag in one partition. A value of -1 means unknown.
struct MeasuredLag {
  Offset log_start{-1};
  Offset log_end{-1};
  std::int64_t lag_events = -1;
  std::int64_t lag_ms = -1;
  std::int64_t blocking_producer = -1;  // as in wire::GroupLagResponse
  static void describe(auto& fields, auto& self) {
    fields(self.log_start, self.log_end, self.lag_events, self.lag_ms, self.blocking_producer);
  }
};

// The response has one result for each position.
using LagResults = std::vector<std::pair<wire::ErrorCode, MeasuredLag>>;

}  // namespace esc::broker
