// The REST v3 handlers for consumer groups.
#include <algorithm>

#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/groups.h"
#include "esc/base/sorting.h"
#include "v3.h"

namespace esc::http {

namespace {

using Lag = wire::GroupLagResponse::Partition;

v3::Resource group_place(const Call& call, std::string_view group) {
  return v3::Resource::here(call).child("consumer-groups", "consumer-group", group);
}

// Converts to upper snake case, for example "PreparingRebalance" to "PREPARING_REBALANCE".
std::string upper_snake_case(std::string_view word) {
  std::string name;
  for (const char c : word) {
    const bool upper = c >= 'A' && c <= 'Z';
    if (upper && !name.empty()) name.push_back('_');
    name.push_back(upper ? c : static_cast<char>(c - 'a' + 'A'));
  }
  return name.empty() ? "UNKNOWN" : name;
}

Json group_json(const Call& call, const async_client::ListedGroup& group, std::string_view assignor) {
  const std::string& id = group.id;
  const auto place = group_place(call, id);
  Json json = place.begin("KafkaConsumerGroup");
  json["cluster_id"] = call.parts[0];
  json["consumer_group_id"] = id;
  json["is_simple"] = assignor.empty() && group.state == "Empty";
  json["partition_assignor"] = assignor;
  json["state"] = upper_snake_case(group.state);
  json["type"] = upper_snake_case(group.kind);
  json["is_mixed_consumer_group"] = false;
  json["coordinator"] = v3::Resource::broker(call, group.coordinator).related();
  json["consumers"] = place.related("consumers");
  json["lag_summary"] = place.related("lag-summary");
  return json;
}

Json consumer_json(const Call& call, const async_client::GroupMember& member) {
  const auto place = group_place(call, call.parts[1]).child("consumers", "consumer", member.id);
  Json json = place.begin("KafkaConsumer");
  json["cluster_id"] = call.parts[0];
  json["consumer_group_id"] = call.parts[1];
  json["consumer_id"] = member.id;
  json["instance_id"] = member.instance ? Json(*member.instance) : Json(nullptr);
  json["client_id"] = member.client_id;
  json["assignments"] = place.related("assignments");
  return json;
}

void add_owner(Json& json, const async_client::GroupMember* owner, const std::string& prefix) {
  json[prefix + "consumer_id"] = owner == nullptr ? "" : owner->id;
  json[prefix + "instance_id"] = owner != nullptr && owner->instance ? Json(*owner->instance) : Json(nullptr);
  json[prefix + "client_id"] = owner == nullptr ? "" : owner->client_id;
}

Json lag_json(const Call& call, const Lag& lag, const async_client::GroupMember* owner) {
  const auto place = group_place(call, call.parts[1]).child("lags", "lag", lag.topic, lag.partition_index);
  Json json = place.begin("KafkaConsumerLag");
  json["cluster_id"] = call.parts[0];
  json["consumer_group_id"] = call.parts[1];
  json["topic_name"] = lag.topic;
  json["partition_id"] = lag.partition_index;
  add_owner(json, owner, "");
  json["current_offset"] = lag.committed_offset;
  json["log_end_offset"] = lag.log_end_offset;
  json["lag"] = lag.lag_events;
  return json;
}

Json assignment_json(const Call& call, std::string_view topic, std::int32_t partition) {
  const auto group = group_place(call, call.parts[1]);
  Json json = group.child("consumers", "consumer", call.parts[2])
                  .child("assignments", "assignment", topic, partition)
                  .begin("KafkaConsumerAssignment");
  json["cluster_id"] = call.parts[0];
  json["consumer_group_id"] = call.parts[1];
  json["consumer_id"] = call.parts[2];
  json["topic_name"] = topic;
  json["partition_id"] = partition;
  json["partition"] = v3::Resource::partition(call, topic, partition).related();
  json["lag"] = group.child("lags", "lag", topic, partition).related();
  return json;
}

Outcome<const async_client::GroupMember*> find_member(const Call& call,
                                                      const async_client::DescribedGroup& group) {
  const auto found = std::ranges::find(group.members, call.parts[2], &async_client::GroupMember::id);
  if (found == group.members.end())
    return reject(404, 40403, "consumer group " + call.parts[1] + " has no consumer " + call.parts[2]);
  return &*found;
}

}  // namespace

Task<HandlerResult> v3_groups(Call& call) {
  const auto groups = co_await async_client::list_groups(call.kafka, call.services.shared_services.nodes);
  if (!groups) co_return std::unexpected(groups.error());
  Json data = Json::array();
  for (const async_client::ListedGroup& group : *groups) data.push_back(group_json(call, group, ""));
  co_return v3::list(call, "KafkaConsumerGroupList", std::move(data));
}

Task<HandlerResult> v3_group(Call& call) {
  const auto group = co_await async_client::describe_group(call.kafka, call.parts[1]);
  if (!group) co_return std::unexpected(group.error());
  const auto coordinator = co_await async_client::coordinator_of(call.kafka, call.parts[1]);
  if (!coordinator) co_return std::unexpected(coordinator.error());
  const async_client::ListedGroup listed{.id = call.parts[1],
                                         .state = group->state,
                                         .protocol_type = group->protocol_type,
                                         .kind = group->kind,
                                         .coordinator = *coordinator};
  co_return json_response(group_json(call, listed, group->assignor));
}

Task<HandlerResult> v3_consumers(Call& call) {
  const auto group = co_await async_client::describe_group(call.kafka, call.parts[1]);
  if (!group) co_return std::unexpected(group.error());
  Json data = Json::array();
  for (const async_client::GroupMember& member : group->members) data.push_back(consumer_json(call, member));
  co_return v3::list(call, "KafkaConsumerList", std::move(data));
}

Task<HandlerResult> v3_consumer(Call& call) {
  const auto group = co_await async_client::describe_group(call.kafka, call.parts[1]);
  if (!group) co_return std::unexpected(group.error());
  const auto member = find_member(call, *group);
  if (!member) co_return std::unexpected(member.error());
  co_return json_response(consumer_json(call, **member));
}

Task<HandlerResult> v3_assignments(Call& call) {
  const auto group = co_await async_client::describe_group(call.kafka, call.parts[1]);
  if (!group) co_return std::unexpected(group.error());
  const auto member = find_member(call, *group);
  if (!member) co_return std::unexpected(member.error());
  Json data = Json::array();
  for (const auto& [topic, partitions] : (*member)->assignment) {
    for (const std::int32_t partition : partitions) data.push_back(assignment_json(call, topic, partition));
  }
  co_return v3::list(call, "KafkaConsumerAssignmentList", std::move(data));
}

Task<HandlerResult> v3_assignment(Call& call) {
  const auto partition = index_of(call.parts[4], "partition");
  if (!partition) co_return std::unexpected(partition.error());
  const auto group = co_await async_client::describe_group(call.kafka, call.parts[1]);
  if (!group) co_return std::unexpected(group.error());
  const auto member = find_member(call, *group);
  if (!member) co_return std::unexpected(member.error());
  if (group->owner(call.parts[3], *partition) != *member)
    co_return reject(404, 40403, "this partition is not assigned to the consumer");
  co_return json_response(assignment_json(call, call.parts[3], *partition));
}

Task<HandlerResult> v3_lag_summary(Call& call) {
  const auto lag = co_await async_client::lag_of(call.kafka, call.parts[1]);
  if (!lag) co_return std::unexpected(lag.error());
  const auto group = co_await async_client::describe_group(call.kafka, call.parts[1]);
  if (!group) co_return std::unexpected(group.error());
  const auto& partitions = lag->message.partitions;
  const auto most = std::ranges::max_element(partitions, {}, &Lag::lag_events);
  std::int64_t total = 0;
  for (const Lag& one : partitions) total += std::max<std::int64_t>(one.lag_events, 0);
  const bool any = most != partitions.end();
  const std::string topic(any ? most->topic : "");
  const std::int32_t partition = any ? most->partition_index : -1;
  const async_client::GroupMember* owner = group->owner(topic, partition);
  const auto place = group_place(call, call.parts[1]);
  Json json = {
      {"kind", "KafkaConsumerGroupLagSummary"},
      {"metadata", {{"self", place.url + "/lag-summary"}, {"resource_name", place.name + "/lag-summary"}}}};
  json["cluster_id"] = call.parts[0];
  json["consumer_group_id"] = call.parts[1];
  add_owner(json, owner, "max_lag_");
  json["max_lag_topic_name"] = topic;
  json["max_lag_partition_id"] = partition;
  json["max_lag"] = any ? std::max<std::int64_t>(most->lag_events, 0) : 0;
  json["total_lag"] = total;
  // Clients generated from Confluent's specification require both links, so the fallback is a link to the
  // list.
  json["max_lag_consumer"] =
      place.related(owner == nullptr ? "consumers" : "consumers/" + percent_encoded(owner->id));
  json["max_lag_partition"] = any ? v3::Resource::partition(call, topic, partition).related()
                                  : v3::Resource::here(call).related("topics");
  co_return json_response(json);
}

Task<HandlerResult> v3_lags(Call& call) {
  const auto lag = co_await async_client::lag_of(call.kafka, call.parts[1]);
  if (!lag) co_return std::unexpected(lag.error());
  const auto group = co_await async_client::describe_group(call.kafka, call.parts[1]);
  if (!group) co_return std::unexpected(group.error());
  std::vector<Lag> lags(lag->message.partitions.begin(), lag->message.partitions.end());
  sort_by(lags, std::greater(), &Lag::lag_events);
  Json data = Json::array();
  for (const Lag& one : lags)
    data.push_back(lag_json(call, one, group->owner(one.topic, one.partition_index)));
  co_return v3::list(call, "KafkaConsumerLagList", std::move(data));
}

Task<HandlerResult> v3_lag(Call& call) {
  const auto partition = index_of(call.parts[3], "partition");
  if (!partition) co_return std::unexpected(partition.error());
  const auto lag = co_await async_client::lag_of(call.kafka, call.parts[1]);
  if (!lag) co_return std::unexpected(lag.error());
  const auto& all = lag->message.partitions;
  const auto found = std::ranges::find_if(
      all, [&](const Lag& one) { return one.topic == call.parts[2] && one.partition_index == *partition; });
  if (found == all.end())
    co_return reject(404, 40403,
                     "consumer group " + call.parts[1] +
                         " has neither a committed offset nor an assigned member for this partition");
  const auto group = co_await async_client::describe_group(call.kafka, call.parts[1]);
  if (!group) co_return std::unexpected(group.error());
  co_return json_response(lag_json(call, *found, group->owner(found->topic, found->partition_index)));
}

}  // namespace esc::http
