// A mirror copies topics and consumer groups from another cluster (docs/decisions/0071-mirrors.md). Each
// describe() lists the fields in serialization order.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/base/ids.h"
#include "esc/base/name_patterns.h"
#include "esc/base/topic_id.h"

namespace esc::catalog {

inline constexpr FeatureLevel kLevelOfMirrors{4};
inline constexpr std::string_view kMirrorsNeedLevel =
    "mirrors need feature level 4: upgrade all nodes, then run esctl cluster upgrade --finalize";

// wire::MirrorDefinition describes the fields.
struct Mirror {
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

  [[nodiscard]] bool started() const { return !cluster_id.empty(); }
  bool operator==(const Mirror&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.name, self.id, self.source, self.credentials, self.cluster_id, self.topics, self.groups,
           self.bytes_per_second, self.delete_delay_ms, self.paused);
  }
};

// The origin of a topic that a mirror has created. All fields are zero for other topics.
struct TopicSource {
  Index mirror{};  // Mirror::id
  TopicId id{};    // the topic's id in the source cluster
  Index since{};   // the catalog index of the creation or the promotion
  bool follows = false;
  std::int64_t gap = 0;  // the number of offsets that each partition skips at the promotion

  static void describe(auto& fields, auto& self) {
    fields(self.mirror, self.id, self.since, self.follows, self.gap);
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
