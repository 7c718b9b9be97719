// Transactions that are open: as their coordinators tell, and as the partitions of a topic do.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/client/transactions.h"

namespace esc::async_client {

// So long a transaction may be open before it needs somebody. Kafka's clients give theirs a minute.
inline constexpr std::int64_t kLongTransactionMs = 300'000;

struct TransactionQuery {
  std::int64_t longer_than_ms = -1;
  std::vector<std::int64_t> producers{};  // empty: of all
};
// Those whose ids the user may describe, the oldest first. A node that does not answer tells nothing.
[[nodiscard]] Task<std::vector<client::Transaction>> open_transactions(Kafka& kafka,
                                                                       TransactionQuery requested);

// A transaction that is open in a partition.
struct OpenPart {
  std::int32_t partition = 0;
  std::int64_t first_offset = 0;
  std::int64_t producer_id = 0;
  std::int32_t producer_epoch = 0;
};
struct OpenParts {
  std::vector<OpenPart> parts{};
  bool complete = false;  // the leaders of all partitions have answered
};
// Needs the right to read the topic.
[[nodiscard]] Task<Outcome<OpenParts>> open_parts_of(Kafka& kafka, const std::string& topic);

}  // namespace esc::async_client
