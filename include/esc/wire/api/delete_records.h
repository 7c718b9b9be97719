// DeleteRecords (key 21), versions 0-2.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct DeleteRecordsRequest {
  static constexpr ApiKey kApi = ApiKey::delete_records;
  static constexpr bool kIsRequest = true;

  struct Partition {
    std::int32_t partition_index = 0;
    std::int64_t offset = 0;  // records below this offset are deleted; -1 means the high watermark

    static void describe(auto& field, auto& self) {
      field("partition_index", self.partition_index);
      field("offset", self.offset);
    }
  };
  using Topic = TopicOf<Partition>;

  Array<Topic> topics{};
  std::int32_t timeout_ms = 0;

  static void describe(auto& field, auto& self) {
    field("topics", self.topics);
    field("timeout_ms", self.timeout_ms);
  }
};

struct DeleteRecordsResponse {
  static constexpr ApiKey kApi = ApiKey::delete_records;
  static constexpr bool kIsRequest = false;

  struct Partition {
    std::int32_t partition_index = 0;
    std::int64_t low_watermark = -1;
    ErrorCode error_code = ErrorCode::none;

    static void describe(auto& field, auto& self) {
      field("partition_index", self.partition_index);
      field("low_watermark", self.low_watermark);
      field("error_code", self.error_code);
    }
  };
  using Topic = TopicOf<Partition>;

  std::int32_t throttle_time_ms = 0;
  Array<Topic> topics{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("topics", self.topics);
  }
};

}  // namespace esc::wire
