// ConsumerGroupHeartbeat (key 68), versions 0-1. Members use it to join, stay in and leave a KIP-848 consumer
// group.
#pragma once

#include <optional>

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct HeartbeatPartitions {
  Uuid topic_id{};
  Array<std::int32_t> partitions{};

  static void describe(auto& field, auto& self) {
    field("topic_id", self.topic_id);
    field("partitions", self.partitions);
  }
};

struct ConsumerGroupHeartbeatRequest {
  static constexpr ApiKey kApi = ApiKey::consumer_group_heartbeat;
  static constexpr bool kIsRequest = true;

  using TopicPartitions = HeartbeatPartitions;

  // A null field or a timeout of -1 means unchanged since the last heartbeat.
  String group_id{};
  String member_id{};
  std::int32_t member_epoch = 0;  // 0 to join, -1 to leave, -2 for a static member that leaves temporarily
  NullableString instance_id{};
  NullableString rack_id{};
  std::int32_t rebalance_timeout_ms = -1;
  NullableArray<String> subscribed_topic_names{};
  NullableString subscribed_topic_regex{};
  NullableString server_assignor{};
  NullableArray<TopicPartitions> topic_partitions{};  // partitions that the member owns

  static void describe(auto& field, auto& self) {
    field("group_id", self.group_id);
    field("member_id", self.member_id);
    field("member_epoch", self.member_epoch);
    field("instance_id", self.instance_id, {.nullable_since = 0});
    field("rack_id", self.rack_id, {.nullable_since = 0});
    field("rebalance_timeout_ms", self.rebalance_timeout_ms);
    field("subscribed_topic_names", self.subscribed_topic_names, {.nullable_since = 0});
    field("subscribed_topic_regex", self.subscribed_topic_regex, {.since = 1, .nullable_since = 1});
    field("server_assignor", self.server_assignor, {.nullable_since = 0});
    field("topic_partitions", self.topic_partitions, {.nullable_since = 0});
  }
};

struct HeartbeatAssignment {
  using TopicPartitions = HeartbeatPartitions;

  Array<TopicPartitions> topic_partitions{};

  static void describe(auto& field, auto& self) { field("topic_partitions", self.topic_partitions); }
};

struct ConsumerGroupHeartbeatResponse {
  static constexpr ApiKey kApi = ApiKey::consumer_group_heartbeat;
  static constexpr bool kIsRequest = false;

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  NullableString error_message{};
  NullableString member_id{};
  std::int32_t member_epoch = 0;
  std::int32_t heartbeat_interval_ms = 0;
  std::optional<HeartbeatAssignment> assignment{};  // null if unchanged

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("error_code", self.error_code);
    field("error_message", self.error_message, {.nullable_since = 0});
    field("member_id", self.member_id, {.nullable_since = 0});
    field("member_epoch", self.member_epoch);
    field("heartbeat_interval_ms", self.heartbeat_interval_ms);
    field("assignment", self.assignment, {.nullable_since = 0});
  }
};

}  // namespace esc::wire
