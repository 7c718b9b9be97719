// The cluster's feature level determines which formats nodes may write to disk and send to each other. It is
// similar to Kafka's metadata.version.
//
// A release reads all formats up to its kFeatureLevelMax but writes only those of the cluster's level. Nodes
// can therefore run different releases and be downgraded. See docs/decisions/0033-feature-levels.md.
#pragma once

#include <array>
#include <string_view>

#include "esc/base/ids.h"

namespace esc {

using FeatureLevel = Strong<struct FeatureLevelTag, std::uint16_t>;

inline constexpr FeatureLevel kFeatureLevelFirst{1};  // the level at which every Raft log begins
inline constexpr FeatureLevel kFeatureLevelMin{4};  // a leader raises its Raft group to this before it serves
inline constexpr FeatureLevel kFeatureLevelMax{5};  // highest level that this release supports
inline constexpr FeatureLevel kLevelOfFences{5};    // docs/decisions/0072-catalog-fences.md
inline constexpr FeatureLevel kLevelOfKeptProducers{5};
inline constexpr FeatureLevel kLevelOfCopiedIds{5};
inline constexpr FeatureLevel kLevelOfClockSteps{5};  // docs/decisions/0038
inline constexpr FeatureLevel kLevelOfWriteTimes{5};
inline constexpr FeatureLevel kLevelOfPromotionHolds{5};
inline constexpr FeatureLevel kLevelOfPolicy{5};  // docs/decisions/0073-policy.md

// A one-line description of a feature for operators, and the feature level that enables it.
struct FeatureLevelChange {
  FeatureLevel since;
  std::string_view what;
};
inline constexpr std::array kFeatureLevelChanges = {
    FeatureLevelChange{kLevelOfFences,
                       "a topic deletion or a change of topic settings is acknowledged only when no leader "
                       "can use the previous state"},
    FeatureLevelChange{kLevelOfKeptProducers,
                       "a Raft group holds a million idempotent producers, and evicts only idle ones"},
    FeatureLevelChange{kLevelOfCopiedIds, "a mirror copies the event ids of topics with dedup.window.ms"},
    FeatureLevelChange{kLevelOfClockSteps, "a step of the clocks ages no data, also after a restart"},
    FeatureLevelChange{kLevelOfWriteTimes,
                       "records with old timestamps stay for a day after their append, also after a restart"},
    FeatureLevelChange{kLevelOfPromotionHolds, "the delete delay of a mirror continues after a promotion"},
    FeatureLevelChange{
        kLevelOfPolicy,
        "all nodes use the same retention, access settings and limits, whatever their files say"},
};

}  // namespace esc
