// ListPartitionReassignments (key 46), version 0.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct ListPartitionReassignmentsRequest {
  static constexpr ApiKey kApi = ApiKey::list_partition_reassignments;
  static constexpr bool kIsRequest = true;

  using Topic = TopicIndexes;

  std::int32_t timeout_ms = 60'000;
  NullableArray<Topic> topics{};  // null selects all topics

  static void describe(auto& field, auto& self) {
    field("timeout_ms", self.timeout_ms);
    field("topics", self.topics, {.nullable_since = 0});
  }
};

struct ListPartitionReassignmentsResponse {
  static constexpr ApiKey kApi = ApiKey::list_partition_reassignments;
  static constexpr bool kIsRequest = false;

  struct Partition {
    std::int32_t partition_index = 0;
    Array<std::int32_t> replicas{};
    Array<std::int32_t> adding_replicas{};
    Array<std::int32_t> removing_replicas{};

    static void describe(auto& field, auto& self) {
      field("partition_index", self.partition_index);
      field("replicas", self.replicas);
      field("adding_replicas", self.adding_replicas);
      field("removing_replicas", self.removing_replicas);
    }
  };
  using Topic = TopicOf<Partition>;

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  NullableString error_message{};
  Array<Topic> topics{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("error_code", self.error_code);
    field("error_message", self.error_message, {.nullable_since = 0});
    field("topics", self.topics);
  }
};

}  // namespace esc::wire
