#include "esc/monitor/attention.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <tuple>
#include <utility>

#include "esc/async_client/transactions.h"
#include "esc/base/moment.h"
#include "esc/base/sorting.h"
#include "esc/base/text.h"
#include "esc/client/growth.h"
#include "esc/client/health.h"

namespace esc::monitor {

namespace {

constexpr std::int64_t kBlockedMsMin = 30'000;  // consumers often wait for a short transaction
constexpr std::int64_t kLateMsMin = 60'000;     // a smaller lag is not reported
constexpr std::size_t kLooksMin = 6;
constexpr std::size_t kCurveMinutesMin = 60;  // a short burst must not be extrapolated to a week
constexpr double kDaysWarned = 7;
constexpr double kDaysBad = 1;
constexpr double kFreeShareBad = 0.05;
constexpr double kBehindMsMax = 1'000;
constexpr std::ptrdiff_t kSlowMinutes = 3;
constexpr std::size_t kPartitionsNamed = 5;

struct ItemKind {
  std::string_view name;
  std::string_view summary{};  // the text that follows the number of items
};
constexpr std::array kKindsByUrgency = {
    ItemKind{"cluster"},
    ItemKind{"disk_fills", "nodes are running out of disk space"},
    ItemKind{"follower_slow", "nodes replicate slowly"},
    ItemKind{"latency_budget", "latency budgets were exceeded in the last hour"},
    ItemKind{"transaction_open", "transactions have been open for more than 5 min"},
    ItemKind{"group_blocked", "consumer groups are waiting for open transactions"},
    ItemKind{"group_falls_behind", "consumer groups are falling behind"},
    ItemKind{"partitions_unread", "consumer groups have unassigned partitions"},
    ItemKind{"group_unread", "consumer groups have no active members"}};

std::vector<std::string> describe_command(const char* noun, const std::string& name) {
  if (name.starts_with('-')) return {noun, "describe", "--", name};
  return {noun, "describe", name};
}

std::string waited(std::int64_t lag_ms) {
  return lag_ms < 0 ? "" : " (" + duration_text(lag_ms) + ")";
}

std::string records_text(std::int64_t count) {
  return fmt::format("{} record{}", fmt::group_digits(count), count == 1 ? "" : "s");
}

// Returns true if every sample in the second half exceeds all in the first, which excludes mere fluctuation.
bool grows(const std::deque<ConsumerGroupFacts::Look>& looks) {
  if (looks.size() < kLooksMin) return false;
  const auto middle = looks.begin() + static_cast<std::ptrdiff_t>(looks.size() / 2);
  const auto highest = std::max_element(
      looks.begin(), middle, [](const auto& a, const auto& b) { return a.lag_events < b.lag_events; });
  return std::all_of(middle, looks.end(), [&](const ConsumerGroupFacts::Look& look) {
    return look.lag_events > highest->lag_events;
  });
}

std::vector<std::pair<std::string, TopicLag>> late_topics(const ConsumerGroupFacts& group) {
  std::vector<std::pair<std::string, TopicLag>> late;
  for (const auto& [name, topic] : group.topics) {
    if (topic.lag_events > 0) late.emplace_back(name, topic);
  }
  sort_by(late, std::greater(),
          [](const auto& entry) { return std::pair(!entry.second.unread.empty(), entry.second.lag_events); });
  return late;
}

// Returns text such as " on orders and other topics", or an empty string if no topic is visible.
std::string on_topics(const AttentionItem& need) {
  if (need.topics.empty()) return "";
  return fmt::format(" on {}{}", shown(need.topics.front().first),
                     need.topics.size() > 1 ? " and other topics" : "");
}

std::string partitions_text(const std::vector<std::int32_t>& partitions) {
  if (partitions.size() > kPartitionsNamed) return fmt::format("{} partitions", partitions.size());
  return fmt::format("partition{} {}", partitions.size() == 1 ? "" : "s", fmt::join(partitions, ", "));
}

// Reports lagging partitions that are unassigned although the consumer group has members.
std::optional<AttentionItem> evaluate_unread(AttentionItem need) {
  const auto found = std::ranges::find_if(need.topics, [](const auto& entry) {
    const TopicLag& lag = entry.second;
    return !lag.unread.empty() && (lag.unread_ms < 0 || lag.unread_ms >= kLateMsMin);
  });
  if (found == need.topics.end()) return std::nullopt;
  const auto& [name, topic] = *found;
  need.kind = "partitions_unread";
  need.sentence =
      fmt::format("Consumer group {} has no member assigned to {} of {}, which has unconsumed records{}.",
                  shown(need.group), partitions_text(topic.unread), shown(name), waited(topic.unread_ms));
  need.next = "Check that its consumers subscribe to the topic.";
  return need;
}

std::optional<AttentionItem> evaluate_blocked(AttentionItem need, const ConsumerGroupFacts& group, WallMs now,
                                              const TransactionsByProducer& transactions) {
  const auto* const topic = blocked_topic(group);
  if (topic == nullptr || now - topic->second.blocked->since < kBlockedMsMin) return std::nullopt;
  const BlockedPartition& blocked = *topic->second.blocked;
  need.kind = "group_blocked";
  need.topic = topic->first;
  std::string transaction = "an open transaction";
  if (const auto found = transactions.find(blocked.producer_id); found != transactions.end()) {
    need.transactional_id = found->second.id;
    transaction = "the open transaction of " + shown(need.transactional_id);
    need.commands.insert(need.commands.begin(), describe_command("transaction", need.transactional_id));
  }
  need.sentence = fmt::format("Consumer group {} is waiting for {} in partition {} of {}.", shown(need.group),
                              transaction, blocked.partition, shown(need.topic));
  need.next = "Check the producer of the transaction. The consumers continue when the transaction ends.";
  return need;
}

// Reuses the growth estimator for topics, with used bytes as offsets. `curve` has (minute, free bytes) pairs.
double growth_per_day(const std::vector<std::pair<double, double>>& curve, double total_bytes) {
  const auto point = [&](const std::pair<double, double>& each) {
    return client::GrowthEstimate::Found{.offset = std::llround(total_bytes - each.second),
                                         .time_ms = std::llround(each.first * 60'000)};
  };
  const client::GrowthEstimate::Found now = point(curve.back());
  client::GrowthEstimate::Partition disk{.first = point(curve.front()).offset, .end = now.offset};
  for (std::size_t i = 0; i < disk.at_age.size(); ++i) {
    const std::int64_t since_ms = now.time_ms - client::GrowthEstimate::kAgesMs[i];
    disk.at_age[i] = point(
        *std::ranges::find_if(curve, [&](const auto& each) { return point(each).time_ms >= since_ms; }));
  }
  client::GrowthEstimate estimate(now.time_ms);
  estimate.add(disk);
  return estimate.bytes_per_day(disk.end - disk.first);
}

std::string when_full(double days) {
  return days < 2 ? fmt::format("{:.0f} hours", std::max(days * 24, 1.0)) : fmt::format("{:.0f} days", days);
}

}  // namespace

const std::pair<const std::string, TopicLag>* blocked_topic(const ConsumerGroupFacts& group) {
  const std::pair<const std::string, TopicLag>* longest = nullptr;
  for (const auto& topic : group.topics) {
    const auto& blocked = topic.second.blocked;
    if (blocked && (longest == nullptr || blocked->since < longest->second.blocked->since)) longest = &topic;
  }
  return longest;
}

std::optional<AttentionItem> evaluate_group(const std::string& name, const ConsumerGroupFacts& group,
                                            WallMs now, const TransactionsByProducer& transactions) {
  if (group.lag_events <= 0) return std::nullopt;
  AttentionItem need{.group = name, .topics = late_topics(group), .lag_events = group.lag_events};
  need.commands.push_back(describe_command("group", name));
  if (!group.has_members()) {
    need.muted = group.muted;
    need.kind = "group_unread";
    need.sentence = fmt::format("Consumer group {} has no active members. Lag{}: {}{}.", shown(name),
                                on_topics(need), records_text(group.lag_events), waited(group.lag_ms));
    need.next = "Start its consumers, or mute the consumer group if it is idle on purpose.";
    return need;
  }
  if (auto unread = evaluate_unread(need)) return unread;
  if (auto blocked = evaluate_blocked(need, group, now, transactions)) return blocked;
  if (!grows(group.looks) || (group.lag_ms >= 0 && group.lag_ms < kLateMsMin)) return std::nullopt;
  need.kind = "group_falls_behind";
  need.sentence =
      fmt::format("Consumer group {} is falling behind. Lag{}: {}{}, up by {} in the last {}.", shown(name),
                  on_topics(need), records_text(group.lag_events), waited(group.lag_ms),
                  fmt::group_digits(group.lag_events - group.looks.front().lag_events),
                  duration_text(now - group.looks.front().at));
  need.next = "Add consumers (up to one per partition), or find out why they are slow.";
  return need;
}

std::optional<AttentionItem> evaluate_disk(const DiskCurve& disk) {
  std::vector<std::pair<double, double>> known;  // minute, bytes
  for (std::size_t i = 0; i < disk.free_bytes.size(); ++i) {
    if (!std::isnan(disk.free_bytes[i])) known.emplace_back(static_cast<double>(i), disk.free_bytes[i]);
  }
  if (known.empty()) return std::nullopt;
  const auto [last_minute, free] = known.back();
  const double a_day =
      last_minute - known.front().first < kCurveMinutesMin ? 0 : growth_per_day(known, disk.total_bytes);
  const double days = a_day > 0 ? free / a_day : INFINITY;
  const bool is_nearly_full = free < disk.total_bytes * kFreeShareBad;
  if (days >= kDaysWarned && !is_nearly_full) return std::nullopt;
  AttentionItem need{.level = is_nearly_full || days < kDaysBad ? Severity::bad : Severity::warn,
                     .kind = "disk_fills"};
  need.node = disk.node;
  const std::string left = size_text(static_cast<std::int64_t>(free));
  need.sentence = days < kDaysWarned
                      ? fmt::format("The disk of node {} will be full in {} at the current rate ({} free).",
                                    disk.node, when_full(days), left)
                      : fmt::format("The disk of node {} is nearly full ({} free).", disk.node, left);
  need.next = "Check which topics grow fastest, and add disk space if the growth is expected.";
  need.commands = {{"cluster", "disk"}};
  return need;
}

std::optional<AttentionItem> evaluate_follower(std::int32_t node, const std::vector<double>& behind_ms) {
  // skips NaN
  const auto slow = std::ranges::count_if(behind_ms, [](double ms) { return ms > kBehindMsMax; });
  if (slow < kSlowMinutes) return std::nullopt;
  AttentionItem need{.kind = "follower_slow"};
  need.node = node;
  need.sentence = fmt::format("Node {} is slow: its replicas lagged in {} of the last {} minutes.", node,
                              slow, behind_ms.size());
  need.next = "Check whether its disk or its network is the cause.";
  need.commands = {{"cluster", "slow"}};
  return need;
}

std::optional<AttentionItem> evaluate_transaction(const client::Transaction& transaction, WallMs now) {
  const std::int64_t open_ms = transaction.open_ms(now);
  if (open_ms < async_client::kLongTransactionMs) return std::nullopt;
  AttentionItem need{.kind = "transaction_open", .transactional_id = transaction.id};
  std::string held_up;
  if (!transaction.partitions.empty()) {
    need.topic = transaction.partitions.begin()->first;
    held_up = fmt::format(" and blocks read_committed consumers of {}{}", shown(need.topic),
                          transaction.partitions.size() > 1 ? " and other topics" : "");
  }
  need.sentence = fmt::format("The transaction of {} has been open for {}{}.", shown(transaction.id),
                              duration_text(open_ms), held_up);
  need.commands.push_back(describe_command("transaction", transaction.id));
  if (transaction.state != "Ongoing") {
    need.level = Severity::bad;
    need.next = "Its outcome is decided, and it completes as soon as all Raft groups can commit.";
    need.commands.push_back({"cluster", "status"});
    return need;
  }
  need.next = fmt::format("Check its producer. The transaction times out after {}.",
                          duration_text(transaction.timeout_ms));
  return need;
}

std::optional<AttentionItem> evaluate_budget(const client::LatencyBudget& budget) {
  if (budget.hour.holds()) return std::nullopt;
  AttentionItem need{.kind = "latency_budget",
                     .sentence = client::capitalized(budget.violation()) + ".",
                     .topic = budget.topic};
  need.next = "Check what the slow requests waited for. The budget covers only the time inside the node.";
  need.commands = {{"cluster", "slow", "--since", "1h"}};
  if (budget.topic.empty()) {
    need.node = budget.node;
  } else {
    need.commands[0].push_back("--topic=" + budget.topic);
  }
  return need;
}

AttentionItem from_health(const std::string& sentence, Severity level) {
  AttentionItem need{.level = level, .kind = "cluster"};
  need.sentence = client::capitalized(sentence) + ".";
  need.next = "Run esctl cluster status for details.";
  need.commands = {{"cluster", "status"}};
  return need;
}

void sort_by_urgency(std::vector<AttentionItem>& items) {
  sort_by(items, std::greater(), [](const AttentionItem& item) {
    const auto urgency =
        kKindsByUrgency.end() - std::ranges::find(kKindsByUrgency, item.kind, &ItemKind::name);
    return std::tuple(urgency, item.level, item.lag_events);
  });
}

std::string summarize_similar(std::span<const AttentionItem> items) {
  if (items.size() < 2) return {};
  const auto* const kind = std::ranges::find(kKindsByUrgency, items.front().kind, &ItemKind::name);
  if (kind == kKindsByUrgency.end() || kind->summary.empty()) return {};
  std::int64_t lag = 0;
  for (const AttentionItem& item : items) lag += item.lag_events;
  return fmt::format("{} {}.{}", fmt::group_digits(items.size()), kind->summary,
                     lag == 0 ? "" : " Total lag: " + records_text(lag) + ".");
}

}  // namespace esc::monitor
