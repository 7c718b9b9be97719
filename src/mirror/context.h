// The state that the parts of one mirror share on a node.
#pragma once

#include <string>

#include "alarm.h"
#include "esc/wire/api/describe_mirrors.h"
#include "esc/wire/api/mirror_progress.h"

namespace esc::mirror {

// A local topic that the mirror has created.
struct CopiedTopic {
  std::string name;
  wire::Uuid id;
  wire::Uuid source_id;
  std::int32_t partitions = 0;
  std::int64_t since = 0;
  bool compacted = false;
  WallMs compacts_from = 0;  // as in catalog::TopicSource

  [[nodiscard]] static CopiedTopic of(const wire::DescribeMirrorsResponse::Topic& topic) {
    return {std::string(topic.name), topic.id,    topic.source_id,
            topic.partition_count,   topic.since, topic.compacted,
            topic.compacts_from_ms};
  }
};

struct MirrorContext {
  Environment& environment;
  Alarm& describe_again;  // makes the service read the node's mirrors and partitions again
  Alarm& report_again;    // makes the service publish its report now
  catalog::Mirror definition{};
  wire::MirrorState state = wire::MirrorState::not_started;
  // The result of the last Metadata request to the source.
  std::string source_cluster_id{};
  std::string source_error{};
  bool logs_source_errors = true;
};

// Returns the message for an error code of the source or of this cluster.
[[nodiscard]] std::string source_error_text(wire::ErrorCode code);
[[nodiscard]] std::string local_error_text(wire::ErrorCode code);
// Returns the message for a topic whose records the source no longer has. `what` says what has happened.
[[nodiscard]] std::string lost_topic_text(std::string_view what);
// Returns the message for a partition whose mark says that it has diverged.
[[nodiscard]] std::string diverged_text(bool unconfirmed, std::int64_t common_end, std::int64_t end);

inline constexpr std::string_view kTopicDeleted = "the source has deleted the topic";
inline constexpr std::string_view kTopicRecreated = "the source has deleted the topic and created it again";
inline constexpr std::string_view kDiverged = "the source has lost records that were already copied";
inline constexpr std::string_view kLacksTombstones =
    "the copy has lagged by more than delete.retention.ms, so it may keep keys that the source has deleted";

}  // namespace esc::mirror
