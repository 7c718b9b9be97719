// AddOffsetsToTxn (key 25), versions 0-4.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct AddOffsetsToTxnRequest {
  static constexpr ApiKey kApi = ApiKey::add_offsets_to_txn;
  static constexpr bool kIsRequest = true;

  String transactional_id{};
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  String group_id{};

  static void describe(auto& field, auto& self) {
    field("transactional_id", self.transactional_id);
    field("producer_id", self.producer_id);
    field("producer_epoch", self.producer_epoch);
    field("group_id", self.group_id);
  }
};

struct AddOffsetsToTxnResponse {
  static constexpr ApiKey kApi = ApiKey::add_offsets_to_txn;
  static constexpr bool kIsRequest = false;

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("error_code", self.error_code);
  }
};

}  // namespace esc::wire
