// TxnOffsetCommit (key 28), versions 0-5.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct TxnOffsetCommitRequest {
  static constexpr ApiKey kApi = ApiKey::txn_offset_commit;
  static constexpr bool kIsRequest = true;

  struct Partition {
    std::int32_t partition_index = 0;
    std::int64_t committed_offset = 0;
    std::int32_t committed_leader_epoch = -1;
    NullableString committed_metadata{};

    static void describe(auto& field, auto& self) {
      field("partition_index", self.partition_index);
      field("committed_offset", self.committed_offset);
      field("committed_leader_epoch", self.committed_leader_epoch, {.since = 2});
      field("committed_metadata", self.committed_metadata, {.nullable_since = 0});
    }
  };
  using Topic = TopicOf<Partition>;

  String transactional_id{};
  String group_id{};
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  std::int32_t generation_id_or_member_epoch = -1;
  String member_id{};
  NullableString group_instance_id{};
  Array<Topic> topics{};

  static void describe(auto& field, auto& self) {
    field("transactional_id", self.transactional_id);
    field("group_id", self.group_id);
    field("producer_id", self.producer_id);
    field("producer_epoch", self.producer_epoch);
    field("generation_id_or_member_epoch", self.generation_id_or_member_epoch, {.since = 3});
    field("member_id", self.member_id, {.since = 3});
    field("group_instance_id", self.group_instance_id, {.since = 3, .nullable_since = 3});
    field("topics", self.topics);
  }
};

struct TxnOffsetCommitResponse {
  static constexpr ApiKey kApi = ApiKey::txn_offset_commit;
  static constexpr bool kIsRequest = false;

  using Partition = PartitionError;
  using Topic = TopicOf<Partition>;

  std::int32_t throttle_time_ms = 0;
  Array<Topic> topics{};

  static void describe(auto& field, auto& self) {
    field("throttle_time_ms", self.throttle_time_ms);
    field("topics", self.topics);
  }
};

}  // namespace esc::wire
