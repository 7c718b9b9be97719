// DescribeTopicPartitions (key 75), version 0.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

// The first partition of the next page in a paginated response.
struct TopicCursor {
  String topic_name{};
  std::int32_t partition_index = 0;

  static void describe(auto& field, auto& self) {
    field("topic_name", self.topic_name);
    field("partition_index", self.partition_index);
  }
};

struct DescribeTopicPartitionsRequest {
  static constexpr ApiKey kApi = ApiKey::describe_topic_partitions;
  static constexpr bool kIsRequest = true;

  struct Topic {
    String name{};

    static void describe(auto& field, auto& self) { field("name", self.name); }
  };

  Array<Topic> topics{};
  std::int32_t response_partition_limit = 2'000;
  std::optional<TopicCursor> cursor{};  // next_cursor of the previous page

  static void describe(auto& field, auto& self) {
    field("topics", self.topics);
    field("response_partition_limit", self.response_partition_limit);
    field("cursor", self.cursor, {.nullable_since = 0});
  }
};

struct DescribeTopicPartitionsResponse {
  static constexpr ApiKey kApi = ApiKey::describe_topic_partitions;
  static constexpr bool kIsRequest = false;

  struct Partition {
    ErrorCode error_code = ErrorCode::none;
    std::int32_t partition_index = 0;
    std::int32_t leader_id = 0;
    std::int32_t leader_epoch = -1;
    Array<std::int32_t> replica_nodes{};
    Array<std::int32_t> isr_nodes{};
    NullableArray<std::int32_t> eligible_leader_replicas{};
    NullableArray<std::int32_t> last_known_elr{};
    Array<std::int32_t> offline_replicas{};

    static void describe(auto& field, auto& self) {
      field("error_code", self.error_code);
      field("partition_index", self.partition_index);
      field("leader_id", self.leader_id);
      field("leader_epoch", self.leader_epoch);
      field("replica_nodes", self.replica_nodes);
      field("isr_nodes", self.isr_nodes);
      field("eligible_leader_replicas", self.eligible_leader_replicas, {.nullable_since = 0});
      field("last_known_elr", self.last_known_elr, {.nullable_since = 0});
      field("offline_replicas", self.offline_replicas);
    }
  };
  struct Topic {
    ErrorCode error_code = ErrorCode::none;
    NullableString name{};
    Uuid topic_id{};
    bool is_internal = false;
    Array<Partition> partitions{};
    std::int32_t topic_authorized_operations = kNoAuthorizedOperations;

    static void describe(auto& field, auto& self) {
      field("error_code", self.error_code);
      field("name", self.name, {.nullable_since = 0});
      field("topic_id", self.topic_id);
      field("is_internal", self.is_internal);
      field("partitions", self.partitions);
      field("topic_authorized_operations", self.topic_authorized_operations);
    }
  };

  std::int32_t throttle_time_ms = 0;
  Array<Topic> topics{};
  std::optional<TopicCursor> next_cursor{};  // null on the last page

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("topics", self.topics);
    field("next_cursor", self.next_cursor, {.nullable_since = 0});
  }
};

}  // namespace esc::wire
