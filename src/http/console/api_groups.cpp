// Serves the console's list of consumer groups and the details of each.
#include <algorithm>
#include <set>
#include <string_view>

#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/groups.h"
#include "esc/async_client/transactions.h"
#include "esc/base/text.h"
#include "esc/base/wall_clock.h"
#include "esc/monitor/attention.h"
#include "page.h"

namespace esc::http {

namespace {

using Lag = wire::GroupLagResponse::Partition;

constexpr std::size_t kTopicsNamed = 10;

// Updates the survey's facts, whose earlier samples show whether the lag is growing.
monitor::ConsumerGroupFacts current_facts(const std::optional<monitor::ConsumerGroupFacts>& known,
                                          const wire::GroupLagResponse& lag,
                                          const async_client::DescribedGroup* described) {
  monitor::ConsumerGroupFacts now = known.value_or(monitor::ConsumerGroupFacts());
  now.state = lag.group_state;
  now.muted = lag.muted;
  now.take_lag(lag, described);
  return now;
}

// Adds the lag on `topic`, or on all topics if it is empty.
void add_lag(Json& json, const monitor::ConsumerGroupFacts& facts,
             const std::optional<monitor::AttentionItem>& problem, const std::string& topic = {}) {
  const auto one = facts.topics.find(topic);
  json["lag_events"] = one != facts.topics.end() ? one->second.lag_events : facts.lag_events;
  json["lag_ms"] = json::or_null(one != facts.topics.end() ? one->second.lag_ms : facts.lag_ms);
  json["level"] = word_of(problem && !problem->muted ? problem->level : monitor::Severity::ok);
  json["muted"] = facts.muted;
}

Json blocked_json(const std::string& topic, const monitor::BlockedPartition& blocked,
                  const monitor::TransactionsByProducer& transactions) {
  const auto found = transactions.find(blocked.producer_id);
  Json json = {{"topic", topic}, {"partition", blocked.partition}, {"offset", blocked.offset}};
  json["transactional_id"] = found == transactions.end() ? Json(nullptr) : Json(found->second.id);
  json["open_ms"] = json::or_null(found == transactions.end() ? -1 : found->second.open_ms(wall_ms()));
  return json;
}

Json topics_of(const wire::GroupLagResponse& lag) {
  std::set<std::string_view> topics;
  for (const Lag& one : lag.partitions) topics.insert(one.topic);
  Json list = Json::array();
  for (const std::string_view topic : topics) {
    if (list.size() < kTopicsNamed) list.push_back(topic);
  }
  return list;
}

// Adds the partitions of the requested page, and the totals over all partitions.
void add_partitions(Json& json, const wire::GroupLagResponse& lag, const async_client::DescribedGroup& group,
                    const Page& page, const RowOrder& order) {
  std::vector<Lag> rows(lag.partitions.begin(), lag.partitions.end());
  if (order.by == "topic" && order.falls) std::ranges::reverse(rows);
  if (order.by == "partition") order.sort(rows, &Lag::partition_index);
  if (order.by.starts_with("lag")) order.sort(rows, order.by == "lag_ms" ? &Lag::lag_ms : &Lag::lag_events);
  std::set<std::string_view> topics;
  std::int64_t committed = 0;
  std::int64_t row = 0;
  Json list = Json::array();
  for (const Lag& one : rows) {
    topics.insert(one.topic);
    committed += std::max<std::int64_t>(one.committed_offset, 0);
    if (!page.has(row++)) continue;
    const async_client::GroupMember* owner = group.owner(one.topic, one.partition_index);
    list.push_back({{"topic", one.topic},
                    {"partition", one.partition_index},
                    {"committed", json::or_null(one.committed_offset)},
                    {"end", json::or_null(one.log_end_offset)},
                    {"lag_events", json::or_null(one.lag_events)},
                    {"lag_ms", json::or_null(one.lag_ms)},
                    {"member", owner == nullptr ? Json(nullptr) : Json(owner->id)}});
  }
  json["topics"] = topics;
  json["committed"] = committed;  // unchanged while the consumers make no progress
  json["total"] = row;
  json["partitions"] = std::move(list);
}

double sort_key_of(const std::map<std::string, monitor::ConsumerGroupFacts>& measured,
                   const async_client::ListedGroup& group, std::string_view by, const std::string& topic) {
  const auto known = measured.find(group.id);
  if (known == measured.end()) return -1;
  const auto key = [by](const auto& lag) {
    return static_cast<double>(by == "lag_events" ? lag.lag_events : lag.lag_ms);
  };
  const auto one = known->second.topics.find(topic);
  return one != known->second.topics.end() ? key(one->second) : key(known->second);
}

Task<HandlerResult> groups_page(Call& call) {
  Fields query(call.query);
  Page page = Page::in(query);
  const RowOrder order = RowOrder::in(query, {"name", "state", "lag_events", "lag_ms"});
  const std::string topic = query.text("topic").value_or("");
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const auto groups = co_await async_client::list_groups(call.kafka, call.services.shared_services.nodes);
  if (!groups) co_return std::unexpected(groups.error());
  const auto permissions = co_await permissions_of(call.services);
  // Describe on the cluster lists all consumer groups, but does not allow describing them.
  const auto is_hidden = [&](const async_client::ListedGroup& group) {
    return !permissions->describes(auth::ResourceType::group, unescape_client_name(group.id));
  };
  const monitor::Survey& survey = call.services.shared_services.survey;
  std::vector<async_client::ListedGroup> all = *groups;
  // A consumer group that has not been measured yet might read the topic, so it stays in the list.
  if (!topic.empty()) {
    std::erase_if(all, [&](const async_client::ListedGroup& group) {
      const auto known = survey.group(group.id, *permissions);
      return is_hidden(group) || (known && !known->topics.contains(topic));
    });
  }
  if (order.by == "name" && order.falls) std::ranges::reverse(all);
  if (order.by == "state") order.sort(all, &async_client::ListedGroup::state);
  if (order.by.starts_with("lag")) {
    const auto measured = survey.groups(*permissions);
    order.sort(all, [&](const async_client::ListedGroup& group) {
      return sort_key_of(measured, group, order.by, topic);
    });
  }
  Json list = Json::array();
  for (const async_client::ListedGroup* group : page.of(all, &async_client::ListedGroup::id)) {
    Json json = {{"group", group->id}, {"state", group->state}, {"coordinator", group->coordinator}};
    const auto known = survey.group(group->id, *permissions);
    json["members"] = json::or_null(known ? known->members : -1);
    if (is_hidden(*group)) {
      list.push_back(std::move(json));
      continue;
    }
    const auto lag = co_await async_client::lag_of(call.kafka, group->id);
    if (lag) {
      const auto reads = [&](const Lag& one) { return one.topic == topic; };
      if (!topic.empty() && std::ranges::none_of(lag->message.partitions, reads)) continue;
      const auto facts = current_facts(known, lag->message, nullptr);
      add_lag(json, facts, monitor::evaluate_group(group->id, facts, wall_ms()), topic);
      json["topics"] = topics_of(lag->message);
    }
    list.push_back(std::move(json));
  }
  Json json = {{"total", groups->size()}, {"found", page.found}};
  json["groups"] = std::move(list);
  co_return json_response(json);
}

Task<HandlerResult> group_page(Call& call) {
  Fields query(call.query);
  const Page page = Page::in(query);
  const RowOrder order = RowOrder::in(query, {"topic", "partition", "lag_events", "lag_ms"});
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const auto lag = co_await async_client::lag_of(call.kafka, call.parts[0]);
  if (!lag) co_return std::unexpected(lag.error());
  const auto group = co_await async_client::describe_group(call.kafka, call.parts[0]);
  if (!group) co_return std::unexpected(group.error());
  Json json = {{"group", call.parts[0]}, {"state", group->state}, {"assignor", group->assignor}};
  const auto permissions = co_await permissions_of(call.services);
  const auto known = call.services.shared_services.survey.group(call.parts[0], *permissions);
  const auto facts = current_facts(known, lag->message, &*group);
  const auto* const blocked = monitor::blocked_topic(facts);
  std::set<std::int64_t> producers;
  if (blocked != nullptr) producers.insert(blocked->second.blocked->producer_id);
  const auto transactions = co_await async_client::transactions_of(call.kafka, producers);
  const auto need = monitor::evaluate_group(call.parts[0], facts, wall_ms(), transactions);
  add_lag(json, facts, need);
  json["blocked_by"] = nullptr;
  if (blocked != nullptr)
    json["blocked_by"] = blocked_json(blocked->first, *blocked->second.blocked, transactions);
  json["sentence"] = need ? need->sentence : "";
  json["members"] = Json::array();
  for (const async_client::GroupMember& member : group->members) {
    std::size_t partitions = 0;
    for (const auto& [topic, indexes] : member.assignment) partitions += indexes.size();
    json["members"].push_back({{"id", member.id},
                               {"instance", member.instance ? Json(*member.instance) : Json(nullptr)},
                               {"client_id", member.client_id},
                               {"host", member.host},
                               {"partitions", partitions}});
  }
  add_partitions(json, lag->message, *group, page, order);
  co_return json_response(json);
}

}  // namespace

Task<HandlerResult> api_groups(Call& call) {
  return call.services.shared.respond(call, groups_page);
}

Task<HandlerResult> api_group(Call& call) {
  return call.services.shared.respond(call, group_page);
}

}  // namespace esc::http
