// The level of a cluster: what its nodes may write to their logs, to their disks and to each other.
//
// A release reads everything up to its own kLevelMax. It writes only what the cluster's level has, so that
// every node can read it and a node can be set back to the release before. How a feature uses it:
// docs/decisions/0033-feature-levels.md.
#pragma once

#include <array>
#include <string_view>

#include "esc/base/ids.h"

namespace esc {

using Level = Strong<struct LevelTag, std::uint16_t>;

inline constexpr Level kLevelFirst{1};  // release 0.1.0: it knows no levels
inline constexpr Level kLevelMax{4};    // of this release

// What a level brings, for operators: one line per feature that waits for it.
struct LevelNews {
  Level since;
  std::string_view what;
};
inline constexpr std::array kLevelNews = {
    LevelNews{Level(2),
              "a node whose release is too old for the stored data reports an error and does not start"},
    LevelNews{Level(2),
              "record batches can be larger than a WAL frame (tuning.batch.frame_bytes_max), up to 32 MiB"},
    LevelNews{
        Level(2),
        "retention also deletes the newest records of an idle partition, and records without a timestamp"},
    LevelNews{Level(2), "topics can have their own compression codec (compression.type)"},
    LevelNews{Level(2), "nodes and consumer groups have dynamic settings"},
    LevelNews{Level(2), "consumers can use the KIP-848 consumer group protocol (group.protocol=consumer)"},
    LevelNews{Level(2), "kafka-reassign-partitions can set the preferred leader"},
    LevelNews{Level(2), "Raft groups can be added to a running cluster (esctl cluster raft-groups)"},
    LevelNews{Level(3), "clients can authenticate as users stored in the cluster (esctl user)"},
    LevelNews{Level(3), "ACLs control what clients may do (kafka-acls.sh, kafka.authorization)"},
    LevelNews{Level(3), "quotas can throttle clients (esctl quota, kafka-configs.sh)"},
    LevelNews{Level(3), "audit records can also be written to a topic (audit.topic)"},
    LevelNews{Level(3), "producers can use transactions (transactional.id)"},
    LevelNews{Level(4),
              "checkpoints write only the producer state and aborted transactions that have changed"},
    LevelNews{Level(4), "a node forwards an OffsetFetch request to the coordinator of the consumer group"},
    LevelNews{Level(4), "the host of an ACL can be a CIDR range, and every ACL that Kafka accepts is stored"},
    LevelNews{Level(4), "logging out of the console ends the session on all nodes"},
};

}  // namespace esc
