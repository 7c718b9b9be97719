// DescribeQuorum (key 55), versions 0-2.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

template <class Partition>
struct QuorumTopic {
  String topic_name{};
  Array<Partition> partitions{};

  static void describe(auto& field, auto& self) {
    field("topic_name", self.topic_name);
    field("partitions", self.partitions);
  }
};

struct DescribeQuorumRequest {
  static constexpr ApiKey kApi = ApiKey::describe_quorum;
  static constexpr bool kIsRequest = true;

  struct Partition {
    std::int32_t partition_index = 0;

    static void describe(auto& field, auto& self) { field("partition_index", self.partition_index); }
  };
  using Topic = QuorumTopic<Partition>;

  Array<Topic> topics{};

  static void describe(auto& field, auto& self) { field("topics", self.topics); }
};

struct DescribeQuorumResponse {
  static constexpr ApiKey kApi = ApiKey::describe_quorum;
  static constexpr bool kIsRequest = false;

  struct Replica {
    std::int32_t replica_id = 0;
    Uuid replica_directory_id{};
    std::int64_t log_end_offset = 0;
    std::int64_t last_fetch_timestamp = -1;
    std::int64_t last_caught_up_timestamp = -1;

    static void describe(auto& field, auto& self) {
      field("replica_id", self.replica_id);
      field("replica_directory_id", self.replica_directory_id, {.since = 2});
      field("log_end_offset", self.log_end_offset);
      field("last_fetch_timestamp", self.last_fetch_timestamp, {.since = 1});
      field("last_caught_up_timestamp", self.last_caught_up_timestamp, {.since = 1});
    }
  };
  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::none;
    NullableString error_message{};
    std::int32_t leader_id = 0;
    std::int32_t leader_epoch = 0;
    std::int64_t high_watermark = 0;
    Array<Replica> current_voters{};
    Array<Replica> observers{};

    static void describe(auto& field, auto& self) {
      field("partition_index", self.partition_index);
      field("error_code", self.error_code);
      field("error_message", self.error_message, {.since = 2, .nullable_since = 2});
      field("leader_id", self.leader_id);
      field("leader_epoch", self.leader_epoch);
      field("high_watermark", self.high_watermark);
      field("current_voters", self.current_voters);
      field("observers", self.observers);
    }
  };
  using Topic = QuorumTopic<Partition>;
  struct Listener {
    String name{};
    String host{};
    std::uint16_t port = 0;

    static void describe(auto& field, auto& self) {
      field("name", self.name, {.since = 2});
      field("host", self.host, {.since = 2});
      field("port", self.port, {.since = 2});
    }
  };
  struct Node {
    std::int32_t node_id = 0;
    Array<Listener> listeners{};

    static void describe(auto& field, auto& self) {
      field("node_id", self.node_id, {.since = 2});
      field("listeners", self.listeners, {.since = 2});
    }
  };

  ErrorCode error_code = ErrorCode::none;
  NullableString error_message{};
  Array<Topic> topics{};
  Array<Node> nodes{};

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("error_message", self.error_message, {.since = 2, .nullable_since = 2});
    field("topics", self.topics);
    field("nodes", self.nodes, {.since = 2});
  }
};

}  // namespace esc::wire
