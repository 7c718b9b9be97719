// Produces records to a topic, with a separate result for each record.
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
  // If unset, the key or else the event id selects the partition. Without both, any partition is used.
  std::optional<std::int32_t> partition;
  Bytes key;
  Bytes value;
  Headers headers;
  std::int64_t timestamp = -1;  // -1 for the time of arrival
};

struct Stored {
  std::int32_t partition = -1;
  std::int64_t offset = -1;
  std::int64_t timestamp = -1;
  std::optional<ApiError> failure;
};

// Produces the records with acks=all and returns their results in the same order. An error that affects all
// records, such as an unknown topic, fails the whole call. Records without a timestamp get `now`.
//
// Each record is stored at most once. If its outcome is uncertain, its error code is kUnknownOutcome.
//
// In a topic that drops duplicates, a record with an event id is sent in a batch of its
// own, because a broker reports only one offset per batch. The result for a duplicate is then the offset
// of the original record.
[[nodiscard]] Task<Outcome<std::vector<Stored>>> produce(Kafka& kafka, Producers& producers, WallMs now,
                                                         const std::string& topic,
                                                         std::vector<NewRecord> records);

}  // namespace esc::async_client
