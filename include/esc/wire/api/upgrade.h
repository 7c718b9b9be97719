// Upgrade (key 20004), version 0, is a private API for `esctl cluster upgrade`. It reports the cluster's
// feature level (esc/base/feature_level.h) and the highest level that each node is known to support. With
// `finalize`, the controller raises the feature level and responds when the change is committed and visible
// on all its cores.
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
  bool confirmed = false;  // finalizes despite UpgradeResponse::differences

  static void describe(auto& field, auto& self) { field("finalize", self.finalize); }
  static void describe_tagged(auto& field, auto& self) {
    field(0, "confirmed", self.confirmed, {.since = 0});
  }
};

struct UpgradeResponse {
  static constexpr ApiKey kApi = ApiKey::upgrade;
  static constexpr bool kIsRequest = false;

  struct Node {
    std::int32_t node_id = 0;
    std::int16_t level_max = 0;  // highest feature level that the node supports; 0 if unknown
    std::int64_t seen_ms = 0;    // age of the information in level_max

    static void describe(auto& field, auto& self) {
      field("node_id", self.node_id);
      field("level_max", self.level_max);
      field("seen_ms", self.seen_ms);
    }
  };

  ErrorCode error_code = ErrorCode::none;
  String error_message{};
  std::int16_t level = 0;       // the cluster's current feature level
  std::int16_t level_max = 0;   // highest feature level that the responding node supports
  Array<Node> nodes{};          // ascending by id
  Array<String> brings{};       // features that raising the level to level_max would enable
  Array<String> differences{};  // the settings that differ between the nodes, and that finalizing makes equal

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("error_message", self.error_message);
    field("level", self.level);
    field("level_max", self.level_max);
    field("nodes", self.nodes);
    field("brings", self.brings);
  }
  static void describe_tagged(auto& field, auto& self) {
    field(0, "differences", self.differences, {.since = 0});
  }
};

}  // namespace esc::wire
