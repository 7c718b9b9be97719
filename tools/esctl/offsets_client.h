// Looks up partition offsets with one ListOffsets request per leader, regardless of the number of topics.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster_client.h"

namespace esc::esctl {

struct OffsetAt {
  std::int64_t offset = -1;   // -1 if no record is at or after the timestamp
  std::int64_t time_ms = -1;  // the record's timestamp
};
// Maps each topic to an offset or error for each partition, in partition order.
using TopicOffsets = std::map<std::string, std::vector<Result<OffsetAt>>>;

// `timestamp` is in milliseconds since the Unix epoch, or a special value such as wire::kEarliestTimestamp.
[[nodiscard]] TopicOffsets offsets_at(const TopicMaps& topics, std::int64_t timestamp, Deadline deadline);

}  // namespace esc::esctl
