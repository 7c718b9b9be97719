// Structures that several Kafka APIs share.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

// The entry of one topic in a request or response.
template <class Partition>
struct TopicOf {
  String name{};
  Array<Partition> partitions{};

  static void describe(auto& field, auto& self) {
    field("name", self.name);
    field("partitions", self.partitions);
  }
};

struct TopicIndexes {
  String name{};
  Array<std::int32_t> partition_indexes{};

  static void describe(auto& field, auto& self) {
    field("name", self.name);
    field("partition_indexes", self.partition_indexes);
  }
};

// The same layout with the field names that other APIs have.
struct TopicPartitionList {
  String topic{};
  Array<std::int32_t> partitions{};

  static void describe(auto& field, auto& self) {
    field("topic", self.topic);
    field("partitions", self.partitions);
  }
};

struct PartitionError {
  std::int32_t partition_index = 0;
  ErrorCode error_code = ErrorCode::none;

  static void describe(auto& field, auto& self) {
    field("partition_index", self.partition_index);
    field("error_code", self.error_code);
  }
};

struct QuotaEntityPart {
  String entity_type{};
  NullableString entity_name{};  // null for the default entity

  static void describe(auto& field, auto& self) {
    field("entity_type", self.entity_type);
    field("entity_name", self.entity_name, {.nullable_since = 0});
  }
};

template <ApiKey Api>
struct EmptyRequest {
  static constexpr ApiKey kApi = Api;
  static constexpr bool kIsRequest = true;

  static void describe(auto&, auto&) {}
};

// The response of an escd API that only reports the result of a change.
template <ApiKey Api>
struct ChangeResponse {
  static constexpr ApiKey kApi = Api;
  static constexpr bool kIsRequest = false;

  ErrorCode error_code = ErrorCode::none;
  String error_message{};

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("error_message", self.error_message);
  }
};

}  // namespace esc::wire
