// A mirror copies topics and consumer groups from another cluster (docs/decisions/0071-mirrors.md). Each
// describe() lists the fields in serialization order.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/name_patterns.h"
#include "esc/base/topic_id.h"
#include "esc/base/units.h"
#include "esc/wire/api/alter_mirror.h"

namespace esc::catalog {

inline constexpr std::int64_t kPromotionGapMax = 100'000'000'000;

// wire::MirrorDefinition describes the fields.
struct Mirror {
  struct Skip {
    TopicId topic{};
    std::int32_t partition = 0;
    std::int64_t to = 0;
    bool operator==(const Skip&) const = default;
    static void describe(auto& fields, auto& self) { fields(self.topic, self.partition, self.to); }
  };

  std::string name{};
  Index id{};
  std::string source{};
  std::string credentials{};
  std::string cluster_id{};
  NameFilter topics{};
  NameFilter groups{};
  std::int64_t bytes_per_second = 0;
  std::int64_t delete_delay_ms = 0;
  bool paused = false;
  bool copies_acls = false;
  bool copies_users = false;
  bool reverse = false;
  std::vector<Skip> skips{};
  WallMs complete_at = -1;  // when a recent finished round began; not part of the definition

  [[nodiscard]] static Mirror of(const wire::MirrorDefinition& given);
  [[nodiscard]] bool started() const { return !cluster_id.empty(); }
  // Returns true if all topics and consumer groups are promoted.
  [[nodiscard]] bool promoted() const;
  [[nodiscard]] bool runs() const { return started() && !paused && !promoted(); }
  bool operator==(const Mirror&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.name, self.id, self.source, self.credentials, self.cluster_id, self.topics, self.groups,
           self.bytes_per_second, self.delete_delay_ms, self.paused, self.copies_acls, self.copies_users,
           self.reverse, self.skips, self.complete_at);
  }
};

// Describes how the delete delay of a mirror continues after the promotion of a topic.
struct PromotionHold {
  std::int64_t delay_ms = -1;  // -1 if the topic has no hold
  bool keeps_deleted = false;  // the records that the source has deleted stay
  bool of_compaction = false;  // compaction was still waiting for the delay

  bool operator==(const PromotionHold&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.delay_ms, self.keeps_deleted, self.of_compaction);
  }
};

// The origin of a topic that a mirror has created or reclaimed. All fields are zero for other topics.
struct TopicSource {
  Index mirror{};  // Mirror::id
  TopicId id{};    // the topic's id in the source cluster
  Index since{};   // the catalog index at which the topic began to follow or was promoted
  bool follows = false;
  std::int64_t gap = 0;  // the number of offsets that each partition skips at the promotion
  // If the source has turned on compaction, the following copy is not compacted until the controller resets
  // this field to 0, which it does after this time.
  WallMs compacts_from = 0;
  PromotionHold hold{};  // describe() omits this field, which feature level 5 has added

  static void describe(auto& fields, auto& self) {
    fields(self.mirror, self.id, self.since, self.follows, self.gap, self.compacts_from);
  }
};

// Ends the following of some topics and consumer groups.
struct Promotion {
  NamePatterns topics{};
  NamePatterns groups{};
  std::int64_t gap = 0;
  bool keep = false;  // turns off retention

  bool operator==(const Promotion&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.topics, self.groups, self.gap, self.keep); }
};

}  // namespace esc::catalog
