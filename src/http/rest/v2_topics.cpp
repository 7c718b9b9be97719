#include <algorithm>

#include "../handlers.h"
#include "esc/async_client/configs.h"
#include "esc/async_client/read.h"
#include "esc/async_client/topic_directory.h"
#include "v2.h"

namespace esc::http {

namespace {

using Partition = wire::MetadataResponse::Partition;

Json partition_json(const Partition& partition) {
  Json replicas = Json::array();
  for (const std::int32_t node : partition.replica_nodes) {
    const bool in_sync = std::ranges::find(partition.isr_nodes, node) != partition.isr_nodes.end();
    replicas.push_back({{"broker", node}, {"leader", node == partition.leader_id}, {"in_sync", in_sync}});
  }
  Json json = {{"partition", partition.partition_index}, {"leader", partition.leader_id}};
  json["replicas"] = std::move(replicas);
  return json;
}

Json partitions_json(const wire::MetadataResponse& metadata) {
  Json list = Json::array();
  for (const Partition& partition : metadata.topics[0].partitions) list.push_back(partition_json(partition));
  return list;
}

}  // namespace

Task<HandlerResult> v2_topics(Call& call) {
  Json list = Json::array();
  async_client::TopicWalk walk(call.kafka);
  while (true) {
    const auto topics = co_await walk.next();
    if (!topics) co_return std::unexpected(topics.error());
    if (topics->empty()) co_return v2::respond(call, list);
    for (const async_client::TopicRow& topic : *topics) list.push_back(topic.name);
  }
}

Task<HandlerResult> v2_topic(Call& call) {
  const auto metadata = co_await call.kafka.metadata_of(call.parts[0]);
  if (!metadata) co_return std::unexpected(metadata.error());
  const auto configs =
      co_await async_client::describe_configs(call.kafka, async_client::ConfigOwner::topic(call.parts[0]));
  if (!configs) co_return std::unexpected(configs.error());
  Json settings = Json::object();
  for (const auto& config : configs->message.results[0].configs)
    settings[std::string(config.name)] = config.value ? Json(*config.value) : Json(nullptr);
  Json json = {{"name", call.parts[0]}};
  json["configs"] = std::move(settings);
  json["partitions"] = partitions_json(metadata->message);
  co_return v2::respond(call, json);
}

Task<HandlerResult> v2_partitions(Call& call) {
  const auto metadata = co_await call.kafka.metadata_of(call.parts[0]);
  if (!metadata) co_return std::unexpected(metadata.error());
  co_return v2::respond(call, partitions_json(metadata->message));
}

Task<HandlerResult> v2_partition(Call& call) {
  const auto index = index_of(call.parts[1], "partition");
  if (!index) co_return std::unexpected(index.error());
  const auto metadata = co_await call.kafka.metadata_of(call.parts[0]);
  if (!metadata) co_return std::unexpected(metadata.error());
  const auto& partitions = metadata->message.topics[0].partitions;
  const auto found = std::ranges::find(partitions, *index, &Partition::partition_index);
  if (found == partitions.end())
    co_return reject(404, 40402, "topic " + call.parts[0] + " has no partition " + call.parts[1]);
  co_return v2::respond(call, partition_json(*found));
}

Task<HandlerResult> v2_offsets(Call& call) {
  const auto index = index_of(call.parts[1], "partition");
  if (!index) co_return std::unexpected(index.error());
  const auto bounds = co_await async_client::bounds_of(call.kafka, call.parts[0], *index);
  if (!bounds) co_return std::unexpected(bounds.error());
  co_return v2::respond(call, {{"beginning_offset", bounds->first}, {"end_offset", bounds->end}});
}

Task<HandlerResult> v2_brokers(Call& call) {
  const std::vector<std::string> none;
  const auto metadata = co_await call.kafka.metadata(&none);
  if (!metadata) co_return std::unexpected(metadata.error());
  Json list = Json::array();
  for (const auto& broker : metadata->message.brokers) list.push_back(broker.node_id);
  Json json = Json::object();
  json["brokers"] = std::move(list);
  co_return v2::respond(call, json);
}

}  // namespace esc::http
