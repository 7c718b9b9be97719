// AddPartitionsToTxn (key 24), versions 0-3. Kafka uses later versions only between brokers.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct AddPartitionsToTxnRequest {
  static constexpr ApiKey kApi = ApiKey::add_partitions_to_txn;
  static constexpr bool kIsRequest = true;

  struct Topic {
    String name{};
    Array<std::int32_t> partitions{};

    static void describe(auto& field, auto& self) {
      field("name", self.name);
      field("partitions", self.partitions);
    }
  };

  String transactional_id{};
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  Array<Topic> topics{};

  static void describe(auto& field, auto& self) {
    field("v3_and_below_transactional_id", self.transactional_id);
    field("v3_and_below_producer_id", self.producer_id);
    field("v3_and_below_producer_epoch", self.producer_epoch);
    field("v3_and_below_topics", self.topics);
  }
};

struct AddPartitionsToTxnResponse {
  static constexpr ApiKey kApi = ApiKey::add_partitions_to_txn;
  static constexpr bool kIsRequest = false;

  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::none;

    static void describe(auto& field, auto& self) {
      field("partition_index", self.partition_index);
      field("partition_error_code", self.error_code);
    }
  };
  struct Topic {
    String name{};
    Array<Partition> partitions{};

    static void describe(auto& field, auto& self) {
      field("name", self.name);
      field("results_by_partition", self.partitions);
    }
  };

  std::int32_t throttle_time_ms = 0;
  Array<Topic> topics{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("results_by_topic_v3_and_below", self.topics);
  }
};

}  // namespace esc::wire
