// DescribeTransactions (key 65), version 0.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct DescribeTransactionsRequest {
  static constexpr ApiKey kApi = ApiKey::describe_transactions;
  static constexpr bool kIsRequest = true;

  Array<String> transactional_ids{};

  static void describe(auto& field, auto& self) { field("transactional_ids", self.transactional_ids); }
};

struct DescribeTransactionsResponse {
  static constexpr ApiKey kApi = ApiKey::describe_transactions;
  static constexpr bool kIsRequest = false;

  using Topic = TopicPartitionList;
  struct Transaction {
    ErrorCode error_code = ErrorCode::none;
    String transactional_id{};
    String transaction_state{};
    std::int32_t transaction_timeout_ms = 0;
    std::int64_t transaction_start_time_ms = 0;
    std::int64_t producer_id = 0;
    std::int16_t producer_epoch = 0;
    Array<Topic> topics{};

    static void describe(auto& field, auto& self) {
      field("error_code", self.error_code);
      field("transactional_id", self.transactional_id);
      field("transaction_state", self.transaction_state);
      field("transaction_timeout_ms", self.transaction_timeout_ms);
      field("transaction_start_time_ms", self.transaction_start_time_ms);
      field("producer_id", self.producer_id);
      field("producer_epoch", self.producer_epoch);
      field("topics", self.topics);
    }
  };

  std::int32_t throttle_time_ms = 0;
  Array<Transaction> transaction_states{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("transaction_states", self.transaction_states);
  }
};

}  // namespace esc::wire
