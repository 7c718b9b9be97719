// The level of a cluster: what its nodes may write to their logs, to their disks and to each other.
//
// A release reads everything up to its own kLevelMax. It writes only what the cluster's level has, so that
// every node can read it and a node can be set back to the release before. How a feature uses it:
// docs/decisions/0033-a-cluster-has-a-level.md.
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
    LevelNews{Level(2), "a node that is too old for what is stored says so, and does not start"},
    LevelNews{Level(2), "messages of more than a log frame (tuning.batch.frame_bytes_max), up to 32 MiB"},
    LevelNews{Level(2),
              "retention also deletes the newest records of a quiet partition, and records without a time"},
    LevelNews{Level(2), "topics can have a codec of their own (compression.type)"},
    LevelNews{Level(2), "settings of nodes and consumer groups can be changed while they run"},
    LevelNews{Level(2), "consumers may use the newer group protocol (group.protocol=consumer)"},
    LevelNews{Level(2), "kafka-reassign-partitions chooses which node leads"},
    LevelNews{Level(2), "a cluster that runs can get more groups (esctl cluster groups)"},
    LevelNews{Level(3), "clients can log in, as users that the cluster keeps (esctl user)"},
    LevelNews{Level(3), "rules say what clients may do (kafka-acls.sh, kafka.rights)"},
    LevelNews{Level(3), "quotas say how much clients may take (esctl quota, kafka-configs.sh)"},
    LevelNews{Level(3), "who did what is in a topic, too (audit.topic)"},
    LevelNews{Level(3), "producers can use transactions (transactional.id)"},
    LevelNews{Level(4),
              "checkpoints write only the producer state and aborted transactions that have changed"},
    LevelNews{Level(4), "a node forwards an OffsetFetch request to the coordinator of the consumer group"},
    LevelNews{Level(4), "the host of an ACL can be a CIDR range, and every ACL that Kafka accepts is stored"},
    LevelNews{Level(4), "logging out of the console ends the session on all nodes"},
};

}  // namespace esc
