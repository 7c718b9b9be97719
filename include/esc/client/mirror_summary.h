// Merges the nodes' reports on a mirror (docs/decisions/0071-mirrors.md), for `esctl` and the console.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "esc/wire/api/describe_mirrors.h"
#include "esc/wire/api/mirror_progress.h"

namespace esc::client {

using DescribedMirror = wire::DescribeMirrorsResponse::Mirror;
using MirrorReport = wire::MirrorProgressResponse::Mirror;
using MirrorRound = wire::MirrorProgressResponse::Round;

using wire::MirrorState;
[[nodiscard]] MirrorState mirror_state(const wire::MirrorDefinition& mirror);
[[nodiscard]] std::string_view mirror_state_name(MirrorState state);

// One node's report on a mirror. The texts of this struct and of MirrorSummary are not escaped.
struct NodeMirrorReport {
  std::int32_t node = -1;
  std::string failure{};                 // why the node did not respond, or empty
  const MirrorReport* mirror = nullptr;  // null if the node does not report the mirror
};

struct MirrorObstacle {
  std::string kind;  // "topic", "group" or "mirror"
  std::string name;
  std::string reason;
  bool operator==(const MirrorObstacle&) const = default;
};

// Returns the `kind` of a MirrorObstacle for an item of a round.
[[nodiscard]] const char* mirror_item_kind(bool is_group);

struct MirrorNodeError {
  std::int32_t node = -1;
  std::string message;
};

struct MirrorSummary {
  struct Topic {
    std::string name{};
    bool follows = false;
    std::int64_t partitions = 0;
    std::int64_t reported_partitions = 0;
    std::int64_t lag_records = 0;
    std::int64_t lag_ms = 0;
    std::int64_t missed = 0;
  };
  struct Problem {
    std::string topic;
    std::vector<std::int32_t> partitions;
    bool stopped = false;
    std::string message;
    std::int32_t node = -1;
  };

  MirrorState state = MirrorState::not_started;
  std::int64_t lag_records = 0;  // the sum of all topics
  std::int64_t lag_ms = 0;       // the maximum of all topics
  std::int64_t missed = 0;
  std::int64_t partitions = 0;  // of the following topics
  std::int64_t unreported_partitions = 0;
  std::vector<Topic> topics;  // sorted by name
  std::vector<Problem> problems;
  std::vector<MirrorNodeError> source_errors;
  std::vector<MirrorNodeError> unreachable_nodes;
  std::int64_t complete_at_ms = -1;
  std::string round_held_by;
  std::vector<MirrorObstacle> not_copied;
  std::vector<std::string> setting_notes;
  std::vector<std::string> security_problems;  // the ACLs, quotas and users that cannot be copied
  std::vector<std::string> written_topics;     // promoted topics with uncopied records in the source
};
[[nodiscard]] MirrorSummary summarize_mirror(const DescribedMirror& mirror,
                                             std::span<const NodeMirrorReport> nodes);

}  // namespace esc::client
