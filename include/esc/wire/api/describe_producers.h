// DescribeProducers (key 61), version 0.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct DescribeProducersRequest {
  static constexpr ApiKey kApi = ApiKey::describe_producers;
  static constexpr bool kIsRequest = true;

  using Topic = TopicIndexes;

  Array<Topic> topics{};

  static void describe(auto& field, auto& self) { field("topics", self.topics); }
};

struct DescribeProducersResponse {
  static constexpr ApiKey kApi = ApiKey::describe_producers;
  static constexpr bool kIsRequest = false;

  struct Producer {
    std::int64_t producer_id = 0;
    std::int32_t producer_epoch = 0;
    std::int32_t last_sequence = -1;
    std::int64_t last_timestamp = -1;
    std::int32_t coordinator_epoch = 0;
    std::int64_t current_txn_start_offset = -1;  // -1 if no transaction is open

    static void describe(auto& field, auto& self) {
      field("producer_id", self.producer_id);
      field("producer_epoch", self.producer_epoch);
      field("last_sequence", self.last_sequence);
      field("last_timestamp", self.last_timestamp);
      field("coordinator_epoch", self.coordinator_epoch);
      field("current_txn_start_offset", self.current_txn_start_offset);
    }
  };
  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::none;
    NullableString error_message{};
    Array<Producer> active_producers{};

    static void describe(auto& field, auto& self) {
      field("partition_index", self.partition_index);
      field("error_code", self.error_code);
      field("error_message", self.error_message, {.nullable_since = 0});
      field("active_producers", self.active_producers);
    }
  };
  using Topic = TopicOf<Partition>;

  std::int32_t throttle_time_ms = 0;
  Array<Topic> topics{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("topics", self.topics);
  }
};

}  // namespace esc::wire
