// Reads back the records that a failover drill produced, and compares them with the acknowledgments.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster_client.h"
#include "drill_writer.h"

namespace esc::esctl {

struct DrillVerdict {
  std::uint64_t acknowledged = 0;  // all counts are in records
  std::uint64_t stored = 0;
  std::uint64_t lost = 0;        // not found at the acknowledged offset
  std::uint64_t duplicated = 0;  // stored again by a retry after a lost response
  std::uint64_t misplaced = 0;   // out of order, at a gap in the offsets, or with wrong content
  std::string first_error;       // describes the first lost or misplaced record

  [[nodiscard]] bool clean() const { return lost == 0 && misplaced == 0; }
};

// Checks one partition and adds the result to `verdict`. Fails if the partition cannot be read.
[[nodiscard]] Status check_drill(const Bootstrap& bootstrap, std::string_view topic, std::int32_t partition,
                                 const std::vector<DrillAck>& acks, Deadline deadline, DrillVerdict& verdict);

}  // namespace esc::esctl
