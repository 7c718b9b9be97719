// Looks up partition offsets with one ListOffsets request per leader, regardless of the number of topics.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "esc/client/transactions.h"
#include "session.h"

namespace esc::esctl {

using client::Isolation;

struct OffsetAt {
  std::int64_t offset = -1;   // -1 if no record is at or after the timestamp
  std::int64_t time_ms = -1;  // the record's timestamp
};
// Maps each topic to an offset or error for each partition, in partition order.
using TopicOffsets = std::map<std::string, std::vector<Result<OffsetAt>>>;

// Returns the offsets that are available. It follows a leader that has moved, but does not wait for an
// election. `timestamp` is in milliseconds since the Unix epoch, or a special value such as
// wire::kEarliestTimestamp.
[[nodiscard]] TopicOffsets offsets_at(Session& session, const TopicMaps& topics, std::int64_t timestamp);

// Returns an offset for each partition, and retries until all leaders have responded.
[[nodiscard]] Result<PartitionOffsets> list_offsets(Session& session, const PartitionSet& partitions,
                                                    std::int64_t timestamp,
                                                    Isolation isolation = Isolation::read_uncommitted);

}  // namespace esc::esctl
