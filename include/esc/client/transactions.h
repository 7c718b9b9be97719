// Transaction support for consumers and tools. It identifies aborted batches in Fetch responses and converts
// DescribeTransactions responses. This code does no I/O.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/units.h"
#include "esc/wire/api/describe_transactions.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/record_batch.h"

namespace esc::client {

// The isolation level, with the values that Fetch and ListOffsets use.
enum class Isolation : std::int8_t { read_uncommitted = 0, read_committed = 1 };
// Parses "read_uncommitted" or "read_committed", ignoring case.
[[nodiscard]] std::optional<Isolation> isolation_named(std::string_view name);

// Returns the last stable offset for read_committed, and the high watermark otherwise.
[[nodiscard]] std::int64_t readable_end(const wire::FetchResponse::Partition& fetched, Isolation isolation);

// Identifies the aborted batches in a read_committed Fetch response. The response lists the producer and
// first offset of each aborted transaction. That producer's transactional batches are aborted from this
// offset up to the next transaction marker.
class AbortedBatches {
 public:
  explicit AbortedBatches(const wire::FetchResponse::Partition& fetched);
  // Returns true if the batch is aborted. Call it for every batch in offset order, including markers. A
  // marker itself never counts as aborted.
  [[nodiscard]] bool next_is_aborted(const wire::BatchView& batch);

 private:
  // The aborted transactions whose first offset has not been reached yet, in descending offset order.
  std::vector<wire::FetchResponse::AbortedTransaction> ahead_;
  // The producers whose aborted transaction has begun and whose abort marker has not been reached yet.
  std::set<std::int64_t> producers_;
};

// The transaction states that block read_committed consumers.
inline constexpr std::array<std::string_view, 3> kOpenStates = {"Ongoing", "PrepareCommit", "PrepareAbort"};
[[nodiscard]] bool is_open_state(std::string_view state);

// A transactional id with its last transaction.
struct Transaction {
  std::string id{};
  std::string state{};
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t timeout_ms = -1;
  WallMs started = -1;
  std::map<std::string, std::vector<std::int32_t>> partitions{};  // sorted partition numbers for each topic

  [[nodiscard]] static Transaction of(const wire::DescribeTransactionsResponse::Transaction& described);
  [[nodiscard]] bool is_open() const { return is_open_state(state); }
  // Returns how long the transaction has been open, or -1 if it is not open or its start time is unknown.
  // Returns 0 if clock skew puts the start after `now`.
  [[nodiscard]] std::int64_t open_ms(WallMs now) const;
};

// Returns as many ids from the start of `ids` as fit into one DescribeTransactions request, but at least one.
[[nodiscard]] wire::Array<wire::String> ids_for_one_request(wire::Array<wire::String> ids);

}  // namespace esc::client
