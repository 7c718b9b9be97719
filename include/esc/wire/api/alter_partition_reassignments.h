// AlterPartitionReassignments (key 45), versions 0-1.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct AlterPartitionReassignmentsRequest {
  static constexpr ApiKey kApi = ApiKey::alter_partition_reassignments;
  static constexpr bool kIsRequest = true;

  struct Partition {
    std::int32_t partition_index = 0;
    NullableArray<std::int32_t> replicas{};  // null cancels the reassignment

    static void describe(auto& field, auto& self) {
      field("partition_index", self.partition_index);
      field("replicas", self.replicas, {.nullable_since = 0});
    }
  };
  using Topic = TopicOf<Partition>;

  std::int32_t timeout_ms = 60'000;
  bool allow_replication_factor_change = true;
  Array<Topic> topics{};

  static void describe(auto& field, auto& self) {
    field("timeout_ms", self.timeout_ms);
    field("allow_replication_factor_change", self.allow_replication_factor_change, {.since = 1});
    field("topics", self.topics);
  }
};

struct AlterPartitionReassignmentsResponse {
  static constexpr ApiKey kApi = ApiKey::alter_partition_reassignments;
  static constexpr bool kIsRequest = false;

  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::none;
    NullableString error_message{};

    static void describe(auto& field, auto& self) {
      field("partition_index", self.partition_index);
      field("error_code", self.error_code);
      field("error_message", self.error_message, {.nullable_since = 0});
    }
  };
  using Topic = TopicOf<Partition>;

  std::int32_t throttle_time_ms = 0;
  bool allow_replication_factor_change = true;
  ErrorCode error_code = ErrorCode::none;
  NullableString error_message{};
  Array<Topic> responses{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("allow_replication_factor_change", self.allow_replication_factor_change, {.since = 1});
    field("error_code", self.error_code);
    field("error_message", self.error_message, {.nullable_since = 0});
    field("responses", self.responses);
  }
};

}  // namespace esc::wire
