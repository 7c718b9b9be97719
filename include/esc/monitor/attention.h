// Evaluates measurements to find problems that need an operator. Each AttentionItem has a severity, a
// description and a suggested action. The functions perform no I/O.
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
  std::string group{};  // the affected consumer group, if any
  std::optional<std::int32_t> node{};
  std::string transactional_id{};
  std::string topic{};  // the first topic that the affected transaction has written to
  // The topics on which the consumer group lags. Topics with unassigned partitions come first, and then those
  // with the largest lag.
  std::vector<std::pair<std::string, TopicLag>> topics{};
  std::string next{};                                // the suggested action
  std::vector<std::vector<std::string>> commands{};  // the arguments of suggested esctl commands
};

// Reports a lagging consumer group in three cases: it has no members, some of its partitions are not assigned
// to a member, or its lag keeps growing. Returns nullopt if there is no problem.
[[nodiscard]] std::optional<AttentionItem> evaluate_group(const std::string& name,
                                                          const ConsumerGroupFacts& group, WallMs now);

// The free space of a disk, with one value per minute, oldest first. Missing values are NaN.
struct DiskCurve {
  std::int32_t node = 0;
  double total_bytes = 0;
  std::vector<double> free_bytes{};
};
// Reports a disk that is nearly full, or that will be full within a week at its current growth.
[[nodiscard]] std::optional<AttentionItem> evaluate_disk(const DiskCurve& disk);

// Reports a node whose replicas lag repeatedly. `behind_ms` has its replication lag for each minute.
[[nodiscard]] std::optional<AttentionItem> evaluate_follower(std::int32_t node,
                                                             const std::vector<double>& behind_ms);

// Reports a transaction that has been open for too long. Returns nullopt for any other.
[[nodiscard]] std::optional<AttentionItem> evaluate_transaction(const client::Transaction& transaction,
                                                                WallMs now);

// Wraps a message of client::Health in an item, without changing the text.
[[nodiscard]] AttentionItem from_health(const std::string& sentence, Severity level);

}  // namespace esc::monitor
