// What readers and tools have to know of transactions: which batches were aborted, and how a coordinator
// describes one. Pure.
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

// As Fetch and ListOffsets carry it.
enum class Isolation : std::int8_t { read_uncommitted = 0, read_committed = 1 };
// By Kafka's names, in capitals or not.
[[nodiscard]] std::optional<Isolation> isolation_named(std::string_view name);

// Up to where such a reader gets batches.
[[nodiscard]] std::int64_t readable_end(const wire::FetchResponse::Partition& fetched, Isolation isolation);

// The aborted batches in the answer to a read-committed Fetch: those of a listed producer that belong to a
// transaction, from the listed offset up to its marker.
class AbortedBatches {
 public:
  explicit AbortedBatches(const wire::FetchResponse::Partition& fetched);
  // Has to be asked of every batch in its turn, markers included. A marker itself is not aborted.
  [[nodiscard]] bool next_is_one(const wire::BatchView& batch);

 private:
  std::vector<wire::FetchResponse::AbortedTransaction> ahead_;  // the next one last
  std::set<std::int64_t> producers_;                            // whose marker is still to come
};

// Kafka's states in which a transaction holds read-committed consumers up.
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
  std::map<std::string, std::vector<std::int32_t>> partitions{};  // by topic, in their order

  [[nodiscard]] static Transaction of(const wire::DescribeTransactionsResponse::Transaction& described);
  [[nodiscard]] bool is_open() const { return is_open_state(state); }
  // -1: it is not open, or nobody has told since when. 0: it began later than `now`, by another clock.
  [[nodiscard]] std::int64_t open_ms(WallMs now) const;
};

// The first of these ids, as many as one DescribeTransactions shall name: at least one.
[[nodiscard]] wire::Array<wire::String> ids_for_one_request(wire::Array<wire::String> ids);

}  // namespace esc::client
