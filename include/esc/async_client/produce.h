// Events into a topic, each with an answer of its own.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/async_client/api_error.h"
#include "esc/async_client/names.h"
#include "esc/async_client/producers.h"
#include "esc/async_client/read.h"
#include "esc/client/partitioner.h"

namespace esc::async_client {

struct NewRecord {
  std::optional<std::int32_t> partition;  // nothing: by the key, as Java's producer chooses; else any
  Bytes key;
  Bytes value;
  Headers headers;
  std::int64_t timestamp = -1;  // -1: when it came
};

struct Stored {
  std::int32_t partition = -1;
  std::int64_t offset = -1;
  std::int64_t timestamp = -1;
  std::optional<ApiError> failure;
};

// In the order of the records, durable on a majority (acks=all). Trouble as a whole: no such topic.
//
// Each is stored once, or its trouble says that nobody knows. A record with an event-id goes alone: only then
// its answer is the offset of the first one with that id. Records without a timestamp get `now`.
[[nodiscard]] Task<Outcome<std::vector<Stored>>> produce(Kafka& kafka, Producers& producers, WallMs now,
                                                         const std::string& topic,
                                                         std::vector<NewRecord> records);

}  // namespace esc::async_client
