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

inline constexpr FeatureLevel kFeatureLevelFirst{1};  // release 0.1.0, which predates feature levels
inline constexpr FeatureLevel kFeatureLevelMax{5};    // highest level that this release supports
inline constexpr FeatureLevel kLevelOfFences{5};      // docs/decisions/0072-catalog-fences.md
inline constexpr FeatureLevel kLevelOfKeptProducers{5};
inline constexpr FeatureLevel kLevelOfCopiedIds{5};
inline constexpr FeatureLevel kLevelOfClockSteps{5};  // docs/decisions/0038
inline constexpr FeatureLevel kLevelOfWriteTimes{5};
inline constexpr FeatureLevel kLevelOfPromotionHolds{5};

// A one-line description of a feature for operators, and the feature level that enables it.
struct FeatureLevelChange {
  FeatureLevel since;
  std::string_view what;
};
inline constexpr std::array kFeatureLevelChanges = {
    FeatureLevelChange{
        FeatureLevel(2),
        "a node whose release is too old for the stored data reports an error and does not start"},
    FeatureLevelChange{
        FeatureLevel(2),
        "record batches can be larger than a WAL frame (tuning.batch.frame_bytes_max), up to 32 MiB"},
    FeatureLevelChange{
        FeatureLevel(2),
        "retention also deletes the newest records of an idle partition, and records without a timestamp"},
    FeatureLevelChange{FeatureLevel(2), "topics can have their own compression codec (compression.type)"},
    FeatureLevelChange{FeatureLevel(2), "nodes and consumer groups have dynamic settings"},
    FeatureLevelChange{FeatureLevel(2),
                       "consumers can use the KIP-848 consumer group protocol (group.protocol=consumer)"},
    FeatureLevelChange{FeatureLevel(2), "kafka-reassign-partitions can set the preferred leader"},
    FeatureLevelChange{FeatureLevel(2),
                       "Raft groups can be added to a running cluster (esctl cluster raft-groups)"},
    FeatureLevelChange{FeatureLevel(3),
                       "clients can authenticate as users stored in the cluster (esctl user)"},
    FeatureLevelChange{FeatureLevel(3),
                       "ACLs control what clients may do (kafka-acls.sh, kafka.authorization)"},
    FeatureLevelChange{FeatureLevel(3), "quotas can throttle clients (esctl quota, kafka-configs.sh)"},
    FeatureLevelChange{FeatureLevel(3), "audit records can also be written to a topic (audit.topic)"},
    FeatureLevelChange{FeatureLevel(3), "producers can use transactions (transactional.id)"},
    FeatureLevelChange{
        FeatureLevel(4),
        "checkpoints write only the producer state and aborted transactions that have changed"},
    FeatureLevelChange{FeatureLevel(4),
                       "a node forwards an OffsetFetch request to the coordinator of the consumer group"},
    FeatureLevelChange{FeatureLevel(4),
                       "the host of an ACL can be a CIDR range, and every ACL that Kafka accepts is stored"},
    FeatureLevelChange{FeatureLevel(4), "logging out of the console ends the session on all nodes"},
    FeatureLevelChange{FeatureLevel(4), "a leader sends only as much as each follower has memory for"},
    FeatureLevelChange{FeatureLevel(4),
                       "topics and nodes can have a latency budget (produce.latency.budget.ms)"},
    FeatureLevelChange{FeatureLevel(4),
                       "consumers can fetch from a follower in their rack (node.rack, client.rack)"},
    FeatureLevelChange{FeatureLevel(4), "a node that copies a replica continues the copy after a restart"},
    FeatureLevelChange{FeatureLevel(4),
                       "the replicas of a Raft group can move between nodes (esctl cluster move)"},
    FeatureLevelChange{FeatureLevel(4), "the cluster can mirror another cluster (esctl mirror)"},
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
};

}  // namespace esc
