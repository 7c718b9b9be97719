// GroupLag (key 20001), version 0, is a private API for esctl. It reports a consumer group's lag as seen by
// the node of its coordinator.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

// The consumer group setting that hides the console's warning about a consumer group without members.
inline constexpr std::string_view kMutedSetting = "console.muted";

struct GroupLagRequest {
  static constexpr ApiKey kApi = ApiKey::group_lag;
  static constexpr bool kIsRequest = true;

  String group_id{};

  static void describe(auto& field, auto& self) { field("group_id", self.group_id); }
};

struct GroupLagResponse {
  static constexpr ApiKey kApi = ApiKey::group_lag;
  static constexpr bool kIsRequest = false;

  struct Partition {
    ErrorCode error_code = ErrorCode::none;
    String topic{};
    std::int32_t partition_index = 0;
    std::int64_t committed_offset = -1;
    std::int64_t committed_ms = -1;  // timestamp of the offset commit in the Raft log
    std::int64_t log_start_offset = -1;
    std::int64_t log_end_offset = -1;  // one past the last committed record
    std::int64_t lag_events = -1;      // lag in records; -1 if unknown
    std::int64_t lag_ms = -1;          // age of the first unconsumed record; -1 if unknown
    // The producer of the open transaction that begins at the consumer group's position, or -1 if there is
    // none.
    std::int64_t blocking_producer_id = -1;

    static void describe(auto& field, auto& self) {
      field("error_code", self.error_code);
      field("topic", self.topic);
      field("partition_index", self.partition_index);
      field("committed_offset", self.committed_offset);
      field("committed_ms", self.committed_ms);
      field("log_start_offset", self.log_start_offset);
      field("log_end_offset", self.log_end_offset);
      field("lag_events", self.lag_events);
      field("lag_ms", self.lag_ms);
    }
    static void describe_tagged(auto& field, auto& self) {
      field(0, "blocking_producer_id", self.blocking_producer_id, {.since = 0});
    }
  };

  ErrorCode error_code = ErrorCode::none;
  std::int32_t generation_id = 0;
  String group_state{};
  // The partitions that have a committed offset or are assigned to a member, sorted by topic and index.
  Array<Partition> partitions{};
  bool muted = false;  // the value of kMutedSetting

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("generation_id", self.generation_id);
    field("group_state", self.group_state);
    field("partitions", self.partitions);
  }
  static void describe_tagged(auto& field, auto& self) { field(0, "muted", self.muted, {.since = 0}); }
};

}  // namespace esc::wire
