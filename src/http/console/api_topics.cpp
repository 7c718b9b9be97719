// Serves the console's paginated list of topics and the details of each topic.
#include <algorithm>
#include <cmath>

#include "../auth/monitoring_access.h"
#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/configs.h"
#include "esc/async_client/placement.h"
#include "esc/async_client/sizes.h"
#include "esc/auth/acl.h"
#include "esc/base/moment.h"
#include "esc/base/quantity.h"
#include "esc/base/wall_clock.h"
#include "page.h"

namespace esc::http {

namespace {

constexpr Nanos kListAgeMax = 2 * kSecond;

struct Total {
  std::int64_t events = 0;
  std::int64_t end = 0;
  std::size_t partitions = 0;  // partitions whose offsets are known
};

Total total_of(const std::map<async_client::PartitionRef, async_client::Size>& sizes,
               const std::string& topic) {
  Total total;
  for (auto size = sizes.lower_bound({topic, 0}); size != sizes.end() && size->first.topic == topic; ++size) {
    const async_client::Size& one = size->second;
    if (one.first < 0 || one.end < 0) continue;
    total.events += one.end - one.first;
    total.end += one.end;
    ++total.partitions;
  }
  return total;
}

Json numbers(wire::Array<std::int32_t> nodes) {
  Json list = Json::array();
  for (const std::int32_t node : nodes) list.push_back(node);
  return list;
}

// Adds the survey's measurements of a topic. Unknown values are null.
void add_facts(Json& json, const Total& total, const monitor::TopicFigures& topic) {
  const auto known = [](double value) {
    return value < 0 ? Json(nullptr) : Json(std::round(value * 10) / 10);
  };
  json["bytes"] = json::or_null(topic.bytes);
  json["events_per_second"] = known(topic.events_per_second);
  json["bytes_per_day"] = json::or_null(static_cast<std::int64_t>(topic.bytes_per_day));
  json["growth_partial"] = topic.growth_partial;
  json["records"] = std::max<std::int64_t>(total.events - topic.abort_markers, 0);
}

Json partition_bytes(const monitor::TopicFigures& topic, std::int32_t partition) {
  if (topic.partition_bytes == nullptr) return nullptr;
  const auto found = topic.partition_bytes->find(partition);
  return found == topic.partition_bytes->end() ? Json(nullptr) : Json(found->second);
}

double sort_key(const monitor::TopicFigures& topic, const async_client::TopicRow& row, std::string_view by) {
  if (by == "partitions") return row.partitions;
  if (by == "events") return static_cast<double>(topic.events);
  if (by == "records") return static_cast<double>(topic.events - topic.abort_markers);
  if (by == "bytes") return static_cast<double>(topic.bytes);
  return by == "events_per_second" ? topic.events_per_second : topic.bytes_per_day;
}

// `end` grows with every record, so a client can compute the rate from two responses.
Task<HandlerResult> topics_page(Call& call) {
  Fields query(call.query);
  Page page = Page::in(query);
  const RowOrder order = RowOrder::in(
      query, {"name", "partitions", "events", "records", "bytes", "events_per_second", "bytes_per_day"});
  const bool with_internal = query.truth("internal").value_or(true);
  const bool filled = query.truth("filled").value_or(false);
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const auto topics = co_await call.services.catalog.topics(kListAgeMax);
  if (!topics) co_return std::unexpected(topics.error());
  const auto permissions = co_await permissions_of(call.services);
  const monitor::Survey& survey = call.services.shared_services.survey;
  std::vector<async_client::TopicRow> all = (*topics)->rows;
  if (!with_internal)
    std::erase_if(all, [](const auto& row) { return async_client::has_internal_name(row.name); });
  const std::size_t topic_count = all.size();
  if (filled) {
    std::erase_if(all, [&](const async_client::TopicRow& row) {
      return survey.topic(row.name, *permissions).events == 0;
    });
  }
  if (order.by == "name") {
    if (order.falls) std::ranges::reverse(all);
  } else {
    std::map<std::string, double> keys;
    for (const async_client::TopicRow& row : all)
      keys[row.name] = sort_key(survey.topic(row.name, *permissions), row, order.by);
    order.sort(all, [&](const async_client::TopicRow& row) { return keys.at(row.name); });
  }
  const auto rows = page.of(all, &async_client::TopicRow::name);
  std::vector<std::string> names;
  for (const async_client::TopicRow* row : rows) names.push_back(row->name);
  std::map<async_client::PartitionRef, async_client::Size> sizes;
  if (!names.empty()) {
    auto found = co_await async_client::sizes_of(call.kafka, names);
    if (found) sizes = std::move(*found);
  }
  Json list = Json::array();
  for (const async_client::TopicRow* row : rows) {
    const Total total = total_of(sizes, row->name);
    Json json = {{"name", row->name},         {"partitions", row->partitions},
                 {"replicas", row->replicas}, {"without_leader", row->without_leader},
                 {"behind", row->behind},     {"events", total.events},
                 {"end", total.end}};
    json["internal"] = async_client::has_internal_name(row->name);
    add_facts(json, total, survey.topic(row->name, *permissions));
    list.push_back(std::move(json));
  }
  Json json = {{"at", wall_ms()},
               {"total", topic_count},
               {"partitions", (*topics)->partitions - (with_internal ? 0 : (*topics)->internal_partitions)},
               {"internal_topics", (*topics)->internal_topics},
               {"found", page.found}};
  json["topics"] = std::move(list);
  co_return json_response(json);
}

// Returns the topic's retention settings, both as values and as text.
Task<Json> retention_of(Kafka& kafka, const std::string& topic) {
  const async_client::ConfigOwner owner = async_client::ConfigOwner::topic(topic);
  const auto reply = co_await async_client::describe_configs(kafka, owner);
  if (!reply) co_return Json(nullptr);
  std::int64_t ms = -1;
  std::int64_t bytes = -1;
  std::string policy;
  for (const auto& config : reply->message.results[0].configs) {
    const std::string_view value = config.value.value_or("");
    if (config.name == "retention.ms") ms = parse_integer(value).value_or(-1);
    if (config.name == "retention.bytes") bytes = parse_integer(value).value_or(-1);
    if (config.name == "cleanup.policy") policy = value;
  }
  const bool deletes = policy.contains("delete");
  const bool compacted = policy.contains("compact");
  std::string words = deletes && ms >= 0 ? duration_text(ms) : "";
  if (deletes && bytes >= 0) words += (words.empty() ? "" : " or ") + size_text(bytes) + " per partition";
  if (words.empty()) words = "unlimited";
  if (compacted) words = "the latest record of each key" + (deletes ? ", " + words : std::string());
  Json json = Json::object();
  json["ms"] = deletes ? json::or_null(ms) : Json(nullptr);
  json["bytes"] = deletes ? json::or_null(bytes) : Json(nullptr);
  json["compacted"] = compacted;
  json["words"] = words;
  co_return std::move(json);
}

Task<HandlerResult> topic_page(Call& call) {
  const auto page = Page::wanted(call);
  if (!page) co_return std::unexpected(page.error());
  const auto metadata = co_await call.kafka.metadata_of(call.parts[0]);
  if (!metadata) co_return std::unexpected(metadata.error());
  const std::vector<std::string> names{call.parts[0]};
  const auto sizes = co_await async_client::sizes_of(call.kafka, names);
  if (!sizes) co_return std::unexpected(sizes.error());
  const auto& partitions = metadata->message.topics[0].partitions;
  const auto permissions = co_await permissions_of(call.services);
  const monitor::TopicFigures facts = call.services.shared_services.survey.topic(call.parts[0], *permissions);
  client::Reply<wire::NodeStatusResponse> status;
  const bool sees_cluster = co_await may_watch(call);
  if (sees_cluster) status = co_await async_client::topic_placements(call.kafka, names);
  const auto placement = status.message.placement_of(call.parts[0]);
  Json list = Json::array();
  for (const auto& partition : partitions) {
    if (!page->has(partition.partition_index)) continue;
    const auto found = sizes->find({call.parts[0], partition.partition_index});
    const async_client::Size size = found == sizes->end() ? async_client::Size() : found->second;
    list.push_back({{"partition", partition.partition_index},
                    {"leader", partition.leader_id},
                    {"replicas", numbers(partition.replica_nodes)},
                    {"in_sync", numbers(partition.isr_nodes)},
                    {"first", size.first},
                    {"end", size.end},
                    {"bytes", partition_bytes(facts, partition.partition_index)},
                    {"raft_group", json::or_null(placement.raft_group_of(partition.partition_index))}});
  }
  const Total total = total_of(*sizes, call.parts[0]);
  Json json = {
      {"name", call.parts[0]}, {"total", partitions.size()}, {"events", total.events}, {"end", total.end}};
  json["known"] = total.partitions == partitions.size();
  json["own_replication_factor"] = json::or_null(placement.own_factor == 0 ? -1 : placement.own_factor);
  json["internal"] = async_client::has_internal_name(call.parts[0]);
  add_facts(json, total, facts);
  json["retention"] = nullptr;
  // Check the permission first, so that viewing a topic does not record a denial.
  const auto operations = static_cast<std::uint32_t>(metadata->message.topics[0].topic_authorized_operations);
  if ((operations & auth::bit(auth::Operation::describe_configs)) != 0) {
    Json retention = co_await retention_of(call.kafka, call.parts[0]);
    json["retention"] = std::move(retention);
  }
  const auto newest = co_await async_client::newest_time(call.kafka, call.parts[0]);
  json["newest_ms"] = json::or_null(newest.value_or(-1));
  const bool known = json["retention"].is_object();
  json["compacted"] = known && json["retention"]["compacted"] == true;  // if so, `events` is an upper bound
  json["partitions"] = std::move(list);
  co_return json_response(json);
}

}  // namespace

Task<HandlerResult> api_topics(Call& call) {
  return call.services.shared.respond(call, topics_page);
}

Task<HandlerResult> api_topic(Call& call) {
  return call.services.shared.respond(call, topic_page);
}

}  // namespace esc::http
