// EndTxn (key 26), versions 0-5.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct EndTxnRequest {
  static constexpr ApiKey kApi = ApiKey::end_txn;
  static constexpr bool kIsRequest = true;

  String transactional_id{};
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  bool committed = false;

  static void describe(auto& field, auto& self) {
    field("transactional_id", self.transactional_id);
    field("producer_id", self.producer_id);
    field("producer_epoch", self.producer_epoch);
    field("committed", self.committed);
  }
};

struct EndTxnResponse {
  static constexpr ApiKey kApi = ApiKey::end_txn;
  static constexpr bool kIsRequest = false;

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::int64_t producer_id = -1;  // for the next transaction
  std::int16_t producer_epoch = -1;

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("error_code", self.error_code);
    field("producer_id", self.producer_id, {.since = 5});
    field("producer_epoch", self.producer_epoch, {.since = 5});
  }
};

}  // namespace esc::wire
