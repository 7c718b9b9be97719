// CopyOffsets (key 20017), version 0, is a private API with which the controller's mirror thread changes the
// committed offsets of copied consumer groups on their coordinator.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct CopyOffsetsRequest {
  static constexpr ApiKey kApi = ApiKey::copy_offsets;
  static constexpr bool kIsRequest = true;

  struct Offset {
    Uuid topic_id{};
    std::int32_t partition = 0;
    std::int64_t offset = -1;  // -1 deletes the offset
    String metadata{};

    static void describe(auto& field, auto& self) {
      field("topic_id", self.topic_id);
      field("partition", self.partition);
      field("offset", self.offset);
      field("metadata", self.metadata);
    }
  };
  struct Group {
    String name{};
    Array<Offset> offsets{};
    bool reclaims = false;  // makes an empty consumer group of this cluster a copy, for a reverse mirror

    static void describe(auto& field, auto& self) {
      field("name", self.name);
      field("offsets", self.offsets);
      field("reclaims", self.reclaims);
    }
  };

  std::int64_t mirror = 0;  // MirrorDefinition::id
  std::int64_t round = 0;   // increases with every round, also when the controller changes
  Array<Group> groups{};

  static void describe(auto& field, auto& self) {
    field("mirror", self.mirror);
    field("round", self.round);
    field("groups", self.groups);
  }
};

struct CopyOffsetsResponse {
  static constexpr ApiKey kApi = ApiKey::copy_offsets;
  static constexpr bool kIsRequest = false;

  ErrorCode error_code = ErrorCode::none;
  // One code for each group. DUPLICATE_RESOURCE (92) means that the group here is not a copy.
  Array<std::int16_t> results{};

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("results", self.results);
  }
};

}  // namespace esc::wire
