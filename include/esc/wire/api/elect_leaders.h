// ElectLeaders (key 43), versions 0-2.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct ElectLeadersRequest {
  static constexpr ApiKey kApi = ApiKey::elect_leaders;
  static constexpr bool kIsRequest = true;

  using Topic = TopicPartitionList;

  std::int8_t election_type = 0;            // 0 preferred, 1 unclean
  NullableArray<Topic> topic_partitions{};  // null selects all partitions
  std::int32_t timeout_ms = 60'000;

  static void describe(auto& field, auto& self) {
    field("election_type", self.election_type, {.since = 1});
    field("topic_partitions", self.topic_partitions, {.nullable_since = 0});
    field("timeout_ms", self.timeout_ms);
  }
};

struct ElectLeadersResponse {
  static constexpr ApiKey kApi = ApiKey::elect_leaders;
  static constexpr bool kIsRequest = false;

  struct Partition {
    std::int32_t partition_id = 0;
    ErrorCode error_code = ErrorCode::none;
    NullableString error_message{};

    static void describe(auto& field, auto& self) {
      field("partition_id", self.partition_id);
      field("error_code", self.error_code);
      field("error_message", self.error_message, {.nullable_since = 0});
    }
  };
  struct Topic {
    String topic{};
    Array<Partition> partition_result{};

    static void describe(auto& field, auto& self) {
      field("topic", self.topic);
      field("partition_result", self.partition_result);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  Array<Topic> replica_election_results{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("error_code", self.error_code, {.since = 1});
    field("replica_election_results", self.replica_election_results);
  }
};

}  // namespace esc::wire
