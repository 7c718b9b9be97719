// What needs somebody, worst first, each with its next step. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/units.h"
#include "esc/client/transactions.h"
#include "esc/monitor/cluster_summary.h"
#include "esc/monitor/survey.h"

namespace esc::monitor {

struct AttentionItem {
  Severity level = Severity::warn;
  std::string_view kind{};
  std::string sentence{};
  std::string group{};  // or a node, or neither
  std::optional<std::int32_t> node{};
  std::string transactional_id{};
  std::string topic{};  // the first one that its transaction has written to
  // On which the group is behind: those with partitions that nobody reads first, then the largest lag.
  std::vector<std::pair<std::string, TopicLag>> topics{};
  std::string next{};                                // what to do
  std::vector<std::vector<std::string>> commands{};  // words for esctl
};

// Nothing: the group is well.
[[nodiscard]] std::optional<AttentionItem> evaluate_group(const std::string& name,
                                                          const ConsumerGroupFacts& group, WallMs now);

// The free space of a disk, one value a minute, the newest last; NaN where nobody knows.
struct DiskCurve {
  std::int32_t node = 0;
  double total_bytes = 0;
  std::vector<double> free_bytes{};
};
[[nodiscard]] std::optional<AttentionItem> evaluate_disk(const DiskCurve& disk);

// How far a node was behind the leaders, one value a minute.
[[nodiscard]] std::optional<AttentionItem> evaluate_follower(std::int32_t node,
                                                             const std::vector<double>& behind_ms);

// Nothing: it is not open, or not for long.
[[nodiscard]] std::optional<AttentionItem> evaluate_transaction(const client::Transaction& transaction,
                                                                WallMs now);

// A sentence of client::Health, as it stands there.
[[nodiscard]] AttentionItem from_health(const std::string& sentence, Severity level);

}  // namespace esc::monitor
