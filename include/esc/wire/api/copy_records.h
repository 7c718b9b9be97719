// CopyRecords (key 20016), version 0, is a private API with which a node's mirror thread changes following
// partitions on their leader. The response waits for the commit. The leader appends only as many batches as
// it has memory for, so the sender must compare the end offsets.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

// CopyRecords and CopyAccess may have this size regardless of tuning.limits.request_bytes_max, so that a
// batch of 64 MiB fits.
inline constexpr std::uint32_t kCopyRecordsBytesMax = 72 * 1024 * 1024;

struct CopyRecordsRequest {
  static constexpr ApiKey kApi = ApiKey::copy_records;
  static constexpr bool kIsRequest = true;

  struct Partition {
    Uuid topic_id{};
    std::int32_t index = 0;
    std::int64_t since = 0;  // as in DescribeMirrors
    // These fields are those of replica::CopyChange.
    std::int64_t end = -1;
    std::int32_t previous_epoch = -1;
    Bytes records{};
    std::int32_t source_epoch = -1;
    bool diverged = false;
    std::int64_t skip_to = -1;
    std::int64_t log_start = -1;
    bool lacks_tombstones = false;
    bool confirms = false;
    std::int64_t source_end = -1;
    std::int64_t source_end_at_ms = 0;
    FetchResponse::DedupWindow dedup_window{};  // of the source

    static void describe(auto& field, auto& self) {
      field("topic_id", self.topic_id);
      field("index", self.index);
      field("since", self.since);
      field("end", self.end);
      field("previous_epoch", self.previous_epoch);
      field("records", self.records);
      field("source_epoch", self.source_epoch);
      field("diverged", self.diverged);
      field("skip_to", self.skip_to);
      field("log_start", self.log_start);
      field("lacks_tombstones", self.lacks_tombstones);
      field("confirms", self.confirms);
      field("source_end", self.source_end);
      field("source_end_at_ms", self.source_end_at_ms);
      field("dedup_window", self.dedup_window);
    }
  };

  Array<Partition> partitions{};

  static void describe(auto& field, auto& self) { field("partitions", self.partitions); }
};

struct CopyRecordsResponse {
  static constexpr ApiKey kApi = ApiKey::copy_records;
  static constexpr bool kIsRequest = false;

  struct Partition {
    // OFFSET_OUT_OF_RANGE (1) if the partition log ends elsewhere, POLICY_VIOLATION (44) if it does not
    // follow, and REQUEST_TIMED_OUT (7) if the leader has no memory now.
    ErrorCode error_code = ErrorCode::none;
    std::int64_t high_watermark = -1;
    // These fields are those of replica::MirrorMark.
    bool diverged = false;
    std::int32_t source_epoch = -1;
    bool unconfirmed = false;
    std::int64_t common_end = -1;
    bool lacks_tombstones = false;

    static void describe(auto& field, auto& self) {
      field("error_code", self.error_code);
      field("high_watermark", self.high_watermark);
      field("diverged", self.diverged);
      field("source_epoch", self.source_epoch);
      field("unconfirmed", self.unconfirmed);
      field("common_end", self.common_end);
      field("lacks_tombstones", self.lacks_tombstones);
    }
  };

  ErrorCode error_code = ErrorCode::none;
  Array<Partition> partitions{};  // in request order

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("partitions", self.partitions);
  }
};

}  // namespace esc::wire
