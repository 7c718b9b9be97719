// Lists open transactions, either from the transaction coordinators or from a topic's partition leaders.
// Aborts a transaction for an operator.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/client/transactions.h"

namespace esc::async_client {

// A transaction that stays open longer than this is reported to the operator. The default transaction timeout
// of Kafka clients is one minute.
inline constexpr std::int64_t kLongTransactionMs = 300'000;

struct TransactionQuery {
  std::int64_t longer_than_ms = -1;
  std::vector<std::int64_t> producers{};  // producer ids to filter by; empty for all
};
struct OpenTransactions {
  std::vector<client::Transaction> transactions{};
  bool complete = false;  // true if every broker responded without an error
};
// Returns the open transactions whose transactional ids the user may describe, oldest first. Nodes that do
// not respond are skipped.
[[nodiscard]] Task<OpenTransactions> open_transactions(Kafka& kafka, TransactionQuery requested);

// Returns the open transactions of at least these producers, by producer id.
[[nodiscard]] Task<std::map<std::int64_t, client::Transaction>> transactions_of(
    Kafka& kafka, const std::set<std::int64_t>& producers);

[[nodiscard]] Task<Outcome<client::Transaction>> describe_transaction(Kafka& kafka, const std::string& id);
// Aborts a transaction in the state Ongoing. Its producer can then no longer commit it.
[[nodiscard]] Task<Outcome<void>> abort_transaction(Kafka& kafka, const client::Transaction& transaction);

// A transaction that is open in a partition.
struct OpenPart {
  std::int32_t partition = 0;
  std::int64_t first_offset = 0;
  std::int64_t producer_id = 0;
  std::int32_t producer_epoch = 0;
};
struct OpenParts {
  std::vector<OpenPart> parts{};
  bool complete = false;  // true if the leaders of all partitions responded
};
// Returns the open transactions in each partition. Requires the Read permission on the topic.
[[nodiscard]] Task<Outcome<OpenParts>> open_parts_of(Kafka& kafka, const std::string& topic);

}  // namespace esc::async_client
