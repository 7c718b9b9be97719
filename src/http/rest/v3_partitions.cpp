// The REST v3 handlers for partitions and their replicas.
#include <algorithm>
#include <string>

#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/placement.h"
#include "esc/async_client/read.h"
#include "esc/wire/api/describe_topic_partitions.h"
#include "esc/wire/api/list_partition_reassignments.h"
#include "v3.h"

namespace esc::http {

namespace {

using Metadata = client::Reply<wire::MetadataResponse>;
using Partition = wire::MetadataResponse::Partition;

constexpr std::int64_t kReplicasPageMax = 10'000;
constexpr const char* kBothOffsets = "earliest_and_latest";  // the only choice that the API has

Json partition_json(const Call& call, const Partition& partition) {
  const auto place = v3::Resource::partition(call, call.parts[1], partition.partition_index);
  Json json = place.begin("KafkaPartition");
  json["cluster_id"] = call.parts[0];
  json["topic_name"] = call.parts[1];
  json["partition_id"] = partition.partition_index;
  if (partition.leader_id >= 0)
    json["leader"] = place.related("replicas/" + std::to_string(partition.leader_id));
  json["replicas"] = place.related("replicas");
  json["reassignment"] = place.related("reassignment");
  return json;
}

// `partition` comes from a Metadata or DescribeTopicPartitions response.
Json replica_json(const Call& call, std::string_view topic, const auto& partition, std::int32_t node) {
  const auto place = v3::Resource::partition(call, topic, partition.partition_index)
                         .child("replicas", "replica", std::to_string(node));
  Json json = place.begin("KafkaReplica");
  json["cluster_id"] = call.parts[0];
  json["topic_name"] = topic;
  json["partition_id"] = partition.partition_index;
  json["broker_id"] = node;
  json["is_leader"] = node == partition.leader_id;
  json["is_in_sync"] = std::ranges::find(partition.isr_nodes, node) != partition.isr_nodes.end();
  json["broker"] = v3::Resource::broker(call, node).related();
  return json;
}

Json reassignment_json(const Call& call, std::string_view topic,
                       const wire::ListPartitionReassignmentsResponse::Partition& partition) {
  const auto place = v3::Resource::partition(call, topic, partition.partition_index);
  Json json =
      v3::Resource{place.url + "/reassignment", place.name + "/reassignment"}.begin("KafkaReassignment");
  json["cluster_id"] = call.parts[0];
  json["topic_name"] = topic;
  json["partition_id"] = partition.partition_index;
  json["adding_replicas"] = std::vector(partition.adding_replicas.begin(), partition.adding_replicas.end());
  json["removing_replicas"] =
      std::vector(partition.removing_replicas.begin(), partition.removing_replicas.end());
  json["replicas"] = place.related("replicas");
  return json;
}

struct FoundPartition {
  Metadata metadata;  // owns the memory that `partition` points to
  const Partition* partition;
};

// Looks up the partition in the request's path.
Task<Outcome<FoundPartition>> find_partition(Call& call) {
  auto metadata = co_await call.kafka.metadata_of(call.parts[1]);
  if (!metadata) co_return std::unexpected(std::move(metadata.error()));
  const auto index = index_of(call.parts[2], "partition");
  if (!index) co_return std::unexpected(index.error());
  const auto& partitions = metadata->message.topics[0].partitions;
  const auto found = std::ranges::find(partitions, *index, &Partition::partition_index);
  if (found == partitions.end())
    co_return reject(404, 40402, "topic " + call.parts[1] + " has no partition " + call.parts[2]);
  const Partition* const partition = &*found;
  co_return FoundPartition{std::move(*metadata), partition};
}

// Adds the reason and the progress of each move, which the Confluent API lacks.
Task<void> add_progress(Call& call, const std::vector<std::string>& topics, Json& reassignments) {
  const auto status = co_await async_client::topic_placements(call.kafka, topics);
  const Json state = co_await call.services.state.newest();
  for (Json& each : reassignments) {
    const std::int32_t group = status.message.placement_of(each["topic_name"].get_ref<const std::string&>())
                                   .raft_group_of(each["partition_id"].get<std::int32_t>());
    each["raft_group"] = json::or_null(group);
    const Json& moves = state["balance"]["moves"];
    const auto move =
        std::find_if(moves.begin(), moves.end(), [&](const Json& one) { return one["raft_group"] == group; });
    for (const char* field : {"reason", "copied_percent", "remaining_ms"})
      each[field] = move == moves.end() ? Json(nullptr) : (*move)[field];
  }
}

// Returns the partitions that are moving, of all topics if `topic_name` is empty.
Task<Outcome<Json>> find_reassignments(Call& call, std::string topic_name) {
  using Response = wire::ListPartitionReassignmentsResponse;
  const wire::ListPartitionReassignmentsRequest request;
  const auto code_of = [](const Response& response) { return response.error_code; };
  const auto reply = co_await call.kafka.ask<Response>(async_client::Place::any_node(), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  Json data = Json::array();
  // Like the list of topics, this list omits what the user may not see.
  const wire::ErrorCode code = reply->message.error_code;
  if (code == wire::ErrorCode::cluster_authorization_failed) co_return data;
  if (code != wire::ErrorCode::none) co_return std::unexpected(async_client::error_of(code, "the cluster"));
  std::vector<std::string> topics;
  for (const auto& topic : reply->message.topics) {
    if (!topic_name.empty() && topic.name != topic_name) continue;
    topics.emplace_back(topic.name);
    for (const auto& partition : topic.partitions)
      data.push_back(reassignment_json(call, topic.name, partition));
  }
  if (!data.empty()) co_await add_progress(call, topics, data);
  co_return data;
}

}  // namespace

Task<HandlerResult> v3_partitions(Call& call) {
  const auto metadata = co_await call.kafka.metadata_of(call.parts[1]);
  if (!metadata) co_return std::unexpected(metadata.error());
  Json data = Json::array();
  for (const Partition& partition : metadata->message.topics[0].partitions)
    data.push_back(partition_json(call, partition));
  co_return v3::list(call, "KafkaPartitionList", std::move(data));
}

Task<HandlerResult> v3_partition(Call& call) {
  const auto found = co_await find_partition(call);
  if (!found) co_return std::unexpected(found.error());
  co_return json_response(partition_json(call, *found->partition));
}

Task<HandlerResult> v3_partition_offsets(Call& call) {
  Fields query(call.query);
  if (query.text("offset_type").value_or(kBothOffsets) != kBothOffsets)
    query.reject_field("offset_type", fmt::format("must be {}", kBothOffsets));
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const auto found = co_await find_partition(call);
  if (!found) co_return std::unexpected(found.error());
  const std::int32_t number = found->partition->partition_index;
  const auto bounds = co_await async_client::bounds_of(call.kafka, call.parts[1], number);
  if (!bounds) co_return std::unexpected(bounds.error());
  const auto place = v3::Resource::partition(call, call.parts[1], number);
  Json json = {{"kind", "KafkaPartitionWithOffsets"},
               {"metadata", {{"self", place.url + "/offset"}, {"resource_name", place.name + "/offset"}}}};
  json["cluster_id"] = call.parts[0];
  json["topic_name"] = call.parts[1];
  json["partition_id"] = number;
  json["earliest_offset"] = bounds->first;
  json["latest_offset"] = bounds->end;
  co_return json_response(json);
}

Task<HandlerResult> v3_replicas(Call& call) {
  const auto found = co_await find_partition(call);
  if (!found) co_return std::unexpected(found.error());
  Json data = Json::array();
  for (const std::int32_t node : found->partition->replica_nodes)
    data.push_back(replica_json(call, call.parts[1], *found->partition, node));
  co_return v3::list(call, "KafkaReplicaList", std::move(data));
}

Task<HandlerResult> v3_replica(Call& call) {
  const auto found = co_await find_partition(call);
  if (!found) co_return std::unexpected(found.error());
  for (const std::int32_t node : found->partition->replica_nodes) {
    if (std::to_string(node) == call.parts[3])
      co_return json_response(replica_json(call, call.parts[1], *found->partition, node));
  }
  co_return reject(404, 40403, "broker " + call.parts[3] + " has no replica of this partition");
}

// The list is paginated, because a cluster may have 100,000 partitions and a broker may replicate all of
// them. page_token names the first partition of the page.
Task<HandlerResult> v3_broker_replicas(Call& call) {
  const auto node = index_of(call.parts[1], "broker");
  if (!node) co_return std::unexpected(node.error());
  Fields query(call.query);
  const std::int64_t size = std::min(query.number("page_size", 1).value_or(INT64_MAX), kReplicasPageMax);
  const std::string token = query.text("page_token").value_or("/0");
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const std::size_t slash = std::min(token.find('/'), token.size());
  std::string topic_name = token.substr(0, slash);
  const auto from = index_of(token.substr(std::min(slash + 1, token.size())), "page_token");
  if (!from) co_return std::unexpected(from.error());
  std::int32_t first = *from;
  std::string data;
  std::int64_t count = 0;
  while (true) {
    wire::DescribeTopicPartitionsRequest request;
    request.cursor = wire::TopicCursor{topic_name, first};
    const auto reply = co_await call.kafka.ask<wire::DescribeTopicPartitionsResponse>(
        async_client::Place::any_node(), request);
    if (!reply) co_return std::unexpected(reply.error());
    for (const auto& topic : reply->message.topics) {
      const std::string_view name = topic.name.value_or("");
      for (const auto& partition : topic.partitions) {
        if (std::ranges::find(partition.replica_nodes, *node) == partition.replica_nodes.end()) continue;
        if (count++ == size) {
          const std::string next = fmt::format(
              "{}/partition-replicas?page_size={}&page_token={}", v3::Resource::broker(call, *node).url, size,
              percent_encoded(fmt::format("{}/{}", name, partition.partition_index)));
          co_return v3::page(call, "KafkaReplicaList", data, next);
        }
        if (!data.empty()) data += ',';
        data += json::text_of(replica_json(call, name, partition, *node));
      }
    }
    const auto& cursor = reply->message.next_cursor;
    if (!cursor) co_return v3::page(call, "KafkaReplicaList", data);
    topic_name = cursor->topic_name;
    first = cursor->partition_index;
  }
}

Task<HandlerResult> v3_reassignments(Call& call) {
  auto data = co_await find_reassignments(call, std::string());
  if (!data) co_return std::unexpected(data.error());
  co_return v3::list(call, "KafkaReassignmentList", std::move(*data));
}

Task<HandlerResult> v3_topic_reassignments(Call& call) {
  const auto metadata = co_await call.kafka.metadata_of(call.parts[1]);
  if (!metadata) co_return std::unexpected(metadata.error());
  auto data = co_await find_reassignments(call, call.parts[1]);
  if (!data) co_return std::unexpected(data.error());
  co_return v3::list(call, "KafkaReassignmentList", std::move(*data));
}

Task<HandlerResult> v3_reassignment(Call& call) {
  const auto data = co_await find_reassignments(call, call.parts[1]);
  if (!data) co_return std::unexpected(data.error());
  for (const Json& each : *data) {
    if (each["partition_id"].dump() == call.parts[2]) co_return json_response(each);
  }
  co_return reject(404, 40403,
                   "partition " + call.parts[2] + " of topic " + call.parts[1] + " is not being reassigned");
}

}  // namespace esc::http
