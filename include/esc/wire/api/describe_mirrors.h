// DescribeMirrors (key 20013), version 0, is a private API that lists the mirrors in the responding node's
// catalog, with their topics. The node's mirror thread also uses it to learn which partitions it must copy.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/api/alter_mirror.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct DescribeMirrorsRequest {
  static constexpr ApiKey kApi = ApiKey::describe_mirrors;
  static constexpr bool kIsRequest = true;

  bool include_partitions = false;
  bool include_promoted = false;

  static void describe(auto& field, auto& self) {
    field("include_partitions", self.include_partitions);
    field("include_promoted", self.include_promoted);
  }
};

struct DescribeMirrorsResponse {
  static constexpr ApiKey kApi = ApiKey::describe_mirrors;
  static constexpr bool kIsRequest = false;

  struct Partition {
    std::int32_t index = 0;
    std::int64_t log_start = 0;
    std::int64_t end = 0;
    // These fields are those of replica::MirrorMark.
    std::int32_t source_epoch = -1;
    bool diverged = false;
    std::int64_t missed = 0;
    bool unconfirmed = false;
    std::int64_t common_end = -1;
    std::int64_t complete_at_ms = 0;

    static void describe(auto& field, auto& self) {
      field("index", self.index);
      field("log_start", self.log_start);
      field("end", self.end);
      field("source_epoch", self.source_epoch);
      field("diverged", self.diverged);
      field("missed", self.missed);
      field("unconfirmed", self.unconfirmed);
      field("common_end", self.common_end);
      field("complete_at_ms", self.complete_at_ms);
    }
  };
  struct Topic {
    String name{};
    Uuid id{};
    Uuid source_id{};
    std::int32_t partition_count = 0;
    bool follows = false;  // false after the promotion
    bool compacted = false;
    std::int64_t delete_retention_ms = 0;
    std::int64_t compacts_from_ms = 0;  // as in catalog::TopicSource
    std::int64_t since = 0;             // the catalog index of the creation or the promotion
    Array<Partition> partitions{};      // those that the responding node leads

    static void describe(auto& field, auto& self) {
      field("name", self.name);
      field("id", self.id);
      field("source_id", self.source_id);
      field("partition_count", self.partition_count);
      field("follows", self.follows);
      field("compacted", self.compacted);
      field("delete_retention_ms", self.delete_retention_ms);
      field("compacts_from_ms", self.compacts_from_ms);
      field("since", self.since);
      field("partitions", self.partitions);
    }
  };
  struct Mirror {
    MirrorDefinition definition{};
    Array<Topic> topics{};             // sorted by name; only following topics have partitions
    std::int64_t complete_at_ms = -1;  // as in catalog::Mirror

    static void describe(auto& field, auto& self) {
      field("definition", self.definition);
      field("topics", self.topics);
      field("complete_at_ms", self.complete_at_ms);
    }
  };

  ErrorCode error_code = ErrorCode::none;
  String cluster_id{};
  std::int64_t controller_term = -1;  // -1 unless the responding node is the controller
  Array<Mirror> mirrors{};            // sorted by name
  Array<Topic> promoted{};            // on request, the promoted topics, including those of deleted mirrors

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("cluster_id", self.cluster_id);
    field("controller_term", self.controller_term);
    field("mirrors", self.mirrors);
    field("promoted", self.promoted);
  }
};

}  // namespace esc::wire
