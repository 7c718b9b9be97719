// Queries the offset ranges and the growth of partitions. Sizes in bytes are not included, because a broker
// must iterate over all its partitions to report them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/read.h"
#include "esc/client/growth.h"

namespace esc::async_client {

struct Size {
  std::int64_t first = -1;  // the log start offset; both offsets are -1 if unknown
  std::int64_t end = -1;
};

// Returns each partition's first offset at or after `timestamp`, or -1 if there is none. `timestamp` may be a
// special value of ListOffsets. Partitions without a leader are omitted.
[[nodiscard]] Task<Outcome<std::map<PartitionRef, std::int64_t>>> offsets_at(
    Kafka& kafka, const std::string& topic, std::int64_t timestamp,
    Isolation isolation = Isolation::read_uncommitted);

// Returns the largest record timestamp in the topic, or -1 if it is empty or no leader is available.
[[nodiscard]] Task<Outcome<std::int64_t>> newest_time(Kafka& kafka, const std::string& topic);

// Requests the offset range of every partition of the topics from its leader. Leaders that do not respond are
// skipped.
[[nodiscard]] Task<Outcome<std::map<PartitionRef, Size>>> sizes_of(Kafka& kafka,
                                                                   const std::vector<std::string>& topics);

struct TopicGrowth {
  client::GrowthEstimate estimate;
  bool partial = true;  // no record is an hour old, so the estimate may cover only the records so far
};
// Estimates the growth of each topic in `sizes`, which is a result of sizes_of(). A topic is omitted if the
// leader of one of its partitions does not respond.
[[nodiscard]] Task<Outcome<std::map<std::string, TopicGrowth>>> growth_of(
    Kafka& kafka, const std::map<PartitionRef, Size>& sizes);

}  // namespace esc::async_client
