// ConsumerGroupDescribe (key 69), versions 0-1.
#pragma once

#include <limits>

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct ConsumerGroupDescribeRequest {
  static constexpr ApiKey kApi = ApiKey::consumer_group_describe;
  static constexpr bool kIsRequest = true;

  Array<String> group_ids{};
  bool include_authorized_operations = false;

  static void describe(auto& field, auto& self) {
    field("group_ids", self.group_ids);
    field("include_authorized_operations", self.include_authorized_operations);
  }
};

struct ConsumerGroupDescribeResponse {
  static constexpr ApiKey kApi = ApiKey::consumer_group_describe;
  static constexpr bool kIsRequest = false;

  struct TopicPartitions {
    Uuid topic_id{};
    String topic_name{};
    Array<std::int32_t> partitions{};

    static void describe(auto& field, auto& self) {
      field("topic_id", self.topic_id);
      field("topic_name", self.topic_name);
      field("partitions", self.partitions);
    }
  };
  struct Assignment {
    Array<TopicPartitions> topic_partitions{};

    static void describe(auto& field, auto& self) { field("topic_partitions", self.topic_partitions); }
  };
  struct Member {
    String member_id{};
    NullableString instance_id{};
    NullableString rack_id{};
    std::int32_t member_epoch = 0;
    String client_id{};
    String client_host{};
    Array<String> subscribed_topic_names{};
    NullableString subscribed_topic_regex{};
    Assignment assignment{};  // the current assignment
    Assignment target_assignment{};
    std::int8_t member_type = -1;  // 0 classic protocol, 1 consumer protocol, -1 unknown

    static void describe(auto& field, auto& self) {
      field("member_id", self.member_id);
      field("instance_id", self.instance_id, {.nullable_since = 0});
      field("rack_id", self.rack_id, {.nullable_since = 0});
      field("member_epoch", self.member_epoch);
      field("client_id", self.client_id);
      field("client_host", self.client_host);
      field("subscribed_topic_names", self.subscribed_topic_names);
      field("subscribed_topic_regex", self.subscribed_topic_regex, {.nullable_since = 0});
      field("assignment", self.assignment);
      field("target_assignment", self.target_assignment);
      field("member_type", self.member_type, {.since = 1});
    }
  };
  struct Group {
    ErrorCode error_code = ErrorCode::none;
    NullableString error_message{};
    String group_id{};
    String group_state{};
    std::int32_t group_epoch = 0;
    std::int32_t assignment_epoch = 0;
    String assignor_name{};
    Array<Member> members{};
    // The default value means that the client did not request this field.
    std::int32_t authorized_operations = std::numeric_limits<std::int32_t>::min();

    static void describe(auto& field, auto& self) {
      field("error_code", self.error_code);
      field("error_message", self.error_message, {.nullable_since = 0});
      field("group_id", self.group_id);
      field("group_state", self.group_state);
      field("group_epoch", self.group_epoch);
      field("assignment_epoch", self.assignment_epoch);
      field("assignor_name", self.assignor_name);
      field("members", self.members);
      field("authorized_operations", self.authorized_operations);
    }
  };

  std::int32_t throttle_time_ms = 0;
  Array<Group> groups{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("groups", self.groups);
  }
};

}  // namespace esc::wire
