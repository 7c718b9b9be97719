// Records of a partition, from an offset on.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "esc/async_client/api_error.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/record_view.h"
#include "esc/client/transactions.h"
#include "esc/wire/api/fetch.h"

namespace esc::async_client {

// Of Fetch: later versions know topics by their ids.
inline constexpr std::int16_t kFetchByName = 12;

using client::Isolation;

using Bytes = std::optional<std::string>;  // nothing: null
using Headers = std::vector<std::pair<std::string, Bytes>>;

struct ReadRecord {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp = -1;
  Bytes key;
  Bytes value;
  Headers headers;
  TransactionOutcome fate = TransactionOutcome::counts;

  [[nodiscard]] std::size_t size() const;  // about what it takes in memory
};

// A partition.
struct PartitionRef {
  std::string topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const PartitionRef&, const PartitionRef&) = default;
};
using Offsets = std::map<PartitionRef, std::int64_t>;

// Of a request for one partition.
[[nodiscard]] wire::ErrorCode code_of_fetch(const wire::FetchResponse& response);

struct ReadRequest {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int32_t bytes_max = 0;  // one batch comes whole, however long it is
  std::int32_t wait_ms = 0;    // for the first record
  std::size_t records_max = SIZE_MAX;
  Isolation isolation = Isolation::read_committed;
};

struct ReadResult {
  std::vector<ReadRecord> records;
  std::int64_t next = 0;   // where to read on
  std::int64_t first = 0;  // of the log
  std::int64_t end = 0;    // of what can be read
};

// Adds the records of a fetched partition that are not before `from`, at most up to so many in the answer,
// and moves `next` behind them, and behind markers and aborted batches. `isolation` is that of the Fetch.
// too_large: a batch is too long when it is unpacked; corruption.
[[nodiscard]] Errc take_records(const wire::FetchResponse::Partition& fetched, Isolation isolation,
                                const PartitionRef& spot, std::int64_t from, std::size_t records_max,
                                ReadResult& answer);

// At the leader. Without a record only when there is none up to the end: what was aborted is passed over.
// Trouble when the offset is outside the log: 400, code 40002.
[[nodiscard]] Task<Outcome<ReadResult>> read_records(Kafka& kafka, ReadRequest request);

struct Bounds {
  std::int64_t first = 0;
  std::int64_t end = 0;
};
// One of ListOffsets' timestamps, or a time in milliseconds: the first record that is not older; -1: none.
[[nodiscard]] Task<Outcome<std::int64_t>> find_offset(Kafka& kafka, const std::string& topic,
                                                      std::int32_t partition, std::int64_t timestamp,
                                                      Isolation isolation = Isolation::read_uncommitted);
[[nodiscard]] Task<Outcome<Bounds>> bounds_of(Kafka& kafka, const std::string& topic, std::int32_t partition);

}  // namespace esc::async_client
