// ListTransactions (key 66), versions 0-2.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct ListTransactionsRequest {
  static constexpr ApiKey kApi = ApiKey::list_transactions;
  static constexpr bool kIsRequest = true;

  Array<String> state_filters{};
  Array<std::int64_t> producer_id_filters{};
  std::int64_t duration_filter = -1;  // in milliseconds; a negative value disables the filter
  NullableString transactional_id_pattern{};

  static void describe(auto& field, auto& self) {
    field("state_filters", self.state_filters);
    field("producer_id_filters", self.producer_id_filters);
    field("duration_filter", self.duration_filter, {.since = 1});
    field("transactional_id_pattern", self.transactional_id_pattern, {.since = 2, .nullable_since = 2});
  }
};

struct ListTransactionsResponse {
  static constexpr ApiKey kApi = ApiKey::list_transactions;
  static constexpr bool kIsRequest = false;

  struct Transaction {
    String transactional_id{};
    std::int64_t producer_id = 0;
    String transaction_state{};

    static void describe(auto& field, auto& self) {
      field("transactional_id", self.transactional_id);
      field("producer_id", self.producer_id);
      field("transaction_state", self.transaction_state);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  Array<String> unknown_state_filters{};
  Array<Transaction> transaction_states{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("error_code", self.error_code);
    field("unknown_state_filters", self.unknown_state_filters);
    field("transaction_states", self.transaction_states);
  }
};

}  // namespace esc::wire
