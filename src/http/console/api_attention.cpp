// Serves the problems that need an operator's attention, for the console's first screen.
#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "../auth/monitoring_access.h"
#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/transactions.h"
#include "esc/base/wall_clock.h"
#include "esc/client/health.h"
#include "esc/monitor/attention.h"

namespace esc::http {

namespace {

constexpr std::size_t kItemsMax = 100;           // for each kind
constexpr std::size_t kLateTopicsReported = 10;  // for each consumer group
constexpr std::size_t kUnreadReported = 20;      // unassigned partitions for each topic
constexpr std::int64_t kCurveMinutes = 360;
constexpr std::int64_t kFollowerMinutes = 10;

Json topics_json(const monitor::AttentionItem& need) {
  Json list = Json::array();
  for (const auto& [name, topic] : need.topics) {
    if (list.size() == kLateTopicsReported) break;
    const std::size_t unread = std::min(topic.unread.size(), kUnreadReported);
    Json json = {{"topic", name}, {"lag_events", topic.lag_events}, {"lag_ms", json::or_null(topic.lag_ms)}};
    json["unread"] =
        std::vector(topic.unread.begin(), topic.unread.begin() + static_cast<std::ptrdiff_t>(unread));
    json["unread_partitions"] = topic.unread.size();
    list.push_back(std::move(json));
  }
  return list;
}

Json need_json(const monitor::AttentionItem& need) {
  Json json = {{"level", word_of(need.level)}, {"kind", need.kind}, {"sentence", need.sentence}};
  if (!need.group.empty()) {
    json["group"] = need.group;
    json["lag_events"] = need.lag_events;
  }
  if (!need.transactional_id.empty()) json["transactional_id"] = need.transactional_id;
  if (!need.topic.empty()) json["topic"] = need.topic;
  if (need.node) json["node"] = *need.node;
  if (!need.topics.empty()) json["topics"] = topics_json(need);
  json["next"] = need.next;
  json["commands"] = need.commands;
  return json;
}

void add_need(std::vector<monitor::AttentionItem>& needs, std::optional<monitor::AttentionItem> need) {
  if (need) needs.push_back(std::move(*need));
}

std::vector<double> of_late(const ops::History& history, std::int32_t node, std::string_view what,
                            std::int64_t minutes) {
  const std::int64_t now = wall_ms() / ops::History::kMinuteMs;
  return history.read(monitor::node_series(node, what), now + 1 - minutes, static_cast<std::size_t>(minutes));
}

Task<void> add_cluster(Call& call, std::vector<monitor::AttentionItem>& needs) {
  const bool may = co_await may_watch(call);
  if (!may) co_return;
  (void)co_await call.services.state.newest();
  const client::Health health = client::evaluate_health(call.services.state.words());
  for (const std::string& sentence : health.unhealthy)
    needs.push_back(monitor::from_health(sentence, monitor::Severity::bad));
  for (const std::string& sentence : health.degraded)
    needs.push_back(monitor::from_health(sentence, monitor::Severity::warn));
  const client::LatencyBudgets latency = co_await call.services.state.latency_budgets();
  for (const client::LatencyBudget& budget : latency.budgets)
    add_need(needs, monitor::evaluate_budget(budget));
  const monitor::Survey& survey = call.services.shared_services.survey;
  if (survey.history() == nullptr) co_return;
  for (const std::int32_t node : survey.nodes()) {
    monitor::DiskCurve disk{.node = node};
    disk.free_bytes = of_late(*survey.history(), node, "disk_free_bytes", kCurveMinutes);
    for (const double total : of_late(*survey.history(), node, "disk_bytes", kCurveMinutes))
      disk.total_bytes = std::max(disk.total_bytes, total);  // ignores NaN
    add_need(needs, monitor::evaluate_disk(disk));
    add_need(needs, monitor::evaluate_follower(
                        node, of_late(*survey.history(), node, "behind_ms", kFollowerMinutes)));
  }
}

Task<void> add_groups(Call& call, std::vector<monitor::AttentionItem>& needs) {
  const auto permissions = co_await permissions_of(call.services);
  const auto groups = call.services.shared_services.survey.groups(*permissions);
  std::set<std::int64_t> producers;
  for (const auto& [name, group] : groups) {
    const auto* const topic = monitor::blocked_topic(group);
    if (topic != nullptr && group.has_members()) producers.insert(topic->second.blocked->producer_id);
  }
  const auto transactions = co_await async_client::transactions_of(call.kafka, producers);
  for (const auto& [name, group] : groups)
    add_need(needs, monitor::evaluate_group(name, group, wall_ms(), transactions));
}

// Lists the transactions again as the caller, so that the caller's ACLs apply.
Task<void> add_transactions(Call& call, std::vector<monitor::AttentionItem>& needs) {
  if (!call.services.shared_services.survey.has_long_transactions()) co_return;
  const async_client::TransactionQuery requested{.longer_than_ms = async_client::kLongTransactionMs};
  const auto found = co_await async_client::open_transactions(call.kafka, requested);
  for (const client::Transaction& one : found.transactions)
    add_need(needs, monitor::evaluate_transaction(one, wall_ms()));
}

void list_items(Json& list, std::span<const monitor::AttentionItem> items) {
  for (const monitor::AttentionItem& item : items.first(std::min(items.size(), kItemsMax)))
    list.push_back(need_json(item));
}

Json attention_json(std::vector<monitor::AttentionItem> all) {
  monitor::sort_by_urgency(all);
  std::vector<monitor::AttentionItem> muted;
  std::vector<std::vector<monitor::AttentionItem>> by_kind;
  for (monitor::AttentionItem& item : all) {
    if (!item.muted && (by_kind.empty() || by_kind.back().front().kind != item.kind)) by_kind.emplace_back();
    auto& list = item.muted ? muted : by_kind.back();
    list.push_back(std::move(item));
  }
  Json json = {{"at", wall_ms()}, {"muted_count", muted.size()}};
  for (const char* list : {"items", "summaries", "muted"}) json[list] = Json::array();
  list_items(json["muted"], muted);
  for (const auto& similar : by_kind) {
    list_items(json["items"], similar);
    const std::string sentence = monitor::summarize_similar(similar);
    if (sentence.empty()) continue;
    json["summaries"].push_back({{"kind", similar.front().kind},
                                 {"level", word_of(similar.front().level)},
                                 {"count", similar.size()},
                                 {"sentence", sentence}});
  }
  return json;
}

Task<HandlerResult> attention_page(Call& call) {
  std::vector<monitor::AttentionItem> needs;
  co_await add_cluster(call, needs);
  co_await add_transactions(call, needs);
  co_await add_groups(call, needs);
  co_return json_response(attention_json(std::move(needs)));
}

}  // namespace

Task<HandlerResult> api_attention(Call& call) {
  return call.services.shared.respond(call, attention_page);
}

}  // namespace esc::http
