// Reads the records of one partition and looks up its offsets.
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

// The highest Fetch version that identifies topics by name instead of by id.
inline constexpr std::int16_t kFetchByName = 12;

using client::Isolation;

using Bytes = std::optional<std::string>;  // nullopt for a null key or value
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

  [[nodiscard]] std::size_t size() const;  // approximate memory use in bytes
};

struct PartitionRef {
  std::string topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const PartitionRef&, const PartitionRef&) = default;
};
using Offsets = std::map<PartitionRef, std::int64_t>;

// Returns the error code of a Fetch response for a single partition.
[[nodiscard]] wire::ErrorCode code_of_fetch(const wire::FetchResponse& response);

struct ReadRequest {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int32_t bytes_max = 0;  // the first batch is returned even if it is larger
  std::int32_t wait_ms = 0;    // how long to wait for the first record
  std::size_t records_max = SIZE_MAX;
  Isolation isolation = Isolation::read_committed;
};

struct ReadResult {
  std::vector<ReadRecord> records;
  std::int64_t next = 0;   // the offset for the next read
  std::int64_t first = 0;  // the log start offset
  std::int64_t end = 0;    // the high watermark, or the last stable offset for read_committed
};

// Appends the fetched records at or after the offset `from` to `answer`. Stops when `answer` holds
// `records_max` records. Advances `answer.next` past the appended records, transaction markers and aborted
// batches. `isolation` must match the Fetch request. Returns Errc::too_large if a batch is too large to
// decompress, and Errc::corruption if a batch is malformed.
[[nodiscard]] Errc take_records(const wire::FetchResponse::Partition& fetched, Isolation isolation,
                                const PartitionRef& spot, std::int64_t from, std::size_t records_max,
                                ReadResult& answer);

// Fetches records from the partition's leader. If a response contains only aborted records, the function
// fetches again. The result is therefore empty only at the end of the partition. An offset out of range fails
// with status 400 and code 40002.
[[nodiscard]] Task<Outcome<ReadResult>> read_records(Kafka& kafka, ReadRequest request);

struct Bounds {
  std::int64_t first = 0;
  std::int64_t end = 0;
};
// Returns the offset of the first record at or after `timestamp`, or -1 if there is none. `timestamp` is in
// milliseconds, or one of the special values of ListOffsets.
[[nodiscard]] Task<Outcome<std::int64_t>> find_offset(Kafka& kafka, const std::string& topic,
                                                      std::int32_t partition, std::int64_t timestamp,
                                                      Isolation isolation = Isolation::read_uncommitted);
[[nodiscard]] Task<Outcome<Bounds>> bounds_of(Kafka& kafka, const std::string& topic, std::int32_t partition);

}  // namespace esc::async_client
