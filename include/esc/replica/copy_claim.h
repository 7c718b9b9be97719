// A replica's claim on its node's budget for snapshot copies. A node receives one copy and sends one copy at
// a time, across all of its Raft groups (docs/decisions/0064).
#pragma once

#include <cstdint>

#include "esc/base/units.h"

namespace esc::replica {

// A copy interrupts those of a lower priority. The peer protocol uses these values.
enum class CopyPriority : std::uint8_t {
  routine,   // for a learner of a Raft group that has all of its replicas
  repair,    // for a learner that restores the Raft group's fault tolerance
  voter,     // for a lagging voter
  blocking,  // for a voter without which the Raft group cannot commit; it never waits and has no rate limit
};

enum class CopyDirection : std::uint8_t { in, out };

struct CopyClaim {
  CopyDirection direction = CopyDirection::in;
  std::uint32_t holder = 0;  // the id of the receiving Raft group (in) or of the receiving node (out)
  CopyPriority priority = CopyPriority::routine;
  Nanos now = 0;
  Nanos until = 0;  // when the claim expires; the holder may claim again to change it
};

}  // namespace esc::replica
