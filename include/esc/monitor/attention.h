// Evaluates measurements to find problems that need an operator. Each AttentionItem has a severity, a
// description and a suggested action, which never removes or skips data. The functions perform no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/units.h"
#include "esc/client/latency_budgets.h"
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
  std::string topic{};  // the topic of a latency budget, or one that the affected transaction has written to
  // The topics on which the consumer group lags. Topics with unassigned partitions come first, and then those
  // with the largest lag.
  std::vector<std::pair<std::string, TopicLag>> topics{};
  std::string next{};                                // the suggested action
  std::vector<std::vector<std::string>> commands{};  // the arguments of suggested esctl commands
  std::int64_t lag_events = 0;                       // the lag of the consumer group
  bool muted = false;
};

// Returns the topic with the partition in which an open transaction has blocked the consumer group for the
// longest time, or null if there is none.
[[nodiscard]] const std::pair<const std::string, TopicLag>* blocked_topic(const ConsumerGroupFacts& group);

// Transactions by producer id. A transaction is missing if it has ended or the user may not describe it.
using TransactionsByProducer = std::map<std::int64_t, client::Transaction>;

// Reports a lagging consumer group in four cases: it has no members, some of its partitions are not assigned
// to a member, it waits for an open transaction, or its lag keeps growing. Returns nullopt if there is no
// problem.
[[nodiscard]] std::optional<AttentionItem> evaluate_group(const std::string& name,
                                                          const ConsumerGroupFacts& group, WallMs now,
                                                          const TransactionsByProducer& transactions = {});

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

// Reports a latency budget that did not hold in the last hour.
[[nodiscard]] std::optional<AttentionItem> evaluate_budget(const client::LatencyBudget& budget);

// Wraps a message of client::Health in an item, without changing the text.
[[nodiscard]] AttentionItem from_health(const std::string& sentence, Severity level);

// Sorts by kind, with problems of the cluster first and idle consumer groups last, then by severity and lag.
void sort_by_urgency(std::vector<AttentionItem>& items);
// Returns one sentence for two or more items of one kind, or an empty string if each needs its own line.
[[nodiscard]] std::string summarize_similar(std::span<const AttentionItem> items);

}  // namespace esc::monitor
