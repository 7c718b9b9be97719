// Upgrade (key 20004), version 0: our own, for esctl cluster upgrade. The level of the cluster
// (esc/base/feature_level.h), and what its nodes can do as far as the one that is asked knows. With
// `finalize` the controller raises the level, and answers when that is committed and known to every core
// there.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct UpgradeRequest {
  static constexpr ApiKey kApi = ApiKey::upgrade;
  static constexpr bool kIsRequest = true;

  bool finalize = false;

  static void describe(auto& field, auto& self) { field("finalize", self.finalize); }
};

struct UpgradeResponse {
  static constexpr ApiKey kApi = ApiKey::upgrade;
  static constexpr bool kIsRequest = false;

  struct Node {
    std::int32_t node_id = 0;
    std::int16_t level_max = 0;  // 0: not known
    std::int64_t seen_ms = 0;    // how long ago that was so

    static void describe(auto& field, auto& self) {
      field("node_id", self.node_id);
      field("level_max", self.level_max);
      field("seen_ms", self.seen_ms);
    }
  };

  ErrorCode error_code = ErrorCode::none;
  String error_message{};
  std::int16_t level = 0;      // of the cluster
  std::int16_t level_max = 0;  // what the release of the node that answers can do
  Array<Node> nodes{};         // ascending by id
  Array<String> brings{};      // what the cluster gets with that level and does not have yet

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("error_message", self.error_message);
    field("level", self.level);
    field("level_max", self.level_max);
    field("nodes", self.nodes);
    field("brings", self.brings);
  }
};

}  // namespace esc::wire
