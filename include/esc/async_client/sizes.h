// How long partitions are. Not in bytes: a broker walks through all its partitions to tell these.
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
  std::int64_t first = -1;  // offsets; -1: not known right now
  std::int64_t end = -1;
};

// Of all partitions of a topic, for one of ListOffsets' timestamps or a time: the first record that is not
// older, -1 when there is none. Those that nobody leads right now are missing.
[[nodiscard]] Task<Outcome<std::map<PartitionRef, std::int64_t>>> offsets_at(
    Kafka& kafka, const std::string& topic, std::int64_t timestamp,
    Isolation isolation = Isolation::read_uncommitted);

// Of the event with the newest time; -1: there is none, or nobody who leads.
[[nodiscard]] Task<Outcome<std::int64_t>> newest_time(Kafka& kafka, const std::string& topic);

// Of all partitions of the topics; asks each node for what it leads. Who does not answer is left out.
[[nodiscard]] Task<Outcome<std::map<PartitionRef, Size>>> sizes_of(Kafka& kafka,
                                                                   const std::vector<std::string>& topics);

// The growth of each topic in `sizes`, which is a result of sizes_of(). A topic is missing if the leader of
// one of its partitions does not respond.
[[nodiscard]] Task<Outcome<std::map<std::string, client::GrowthEstimate>>> growth_of(
    Kafka& kafka, const std::map<PartitionRef, Size>& sizes);

}  // namespace esc::async_client
