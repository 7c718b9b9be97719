// The REST v3 handlers for the cluster and its brokers.
#include <algorithm>
#include <string>
#include <vector>

#include "../handlers.h"
#include "v3.h"

namespace esc::http {

namespace {

using Metadata = client::Reply<wire::MetadataResponse>;

Json cluster_json(const Call& call, const wire::MetadataResponse& metadata) {
  const std::string_view id = metadata.cluster_id.value_or("");
  const auto cluster = v3::Resource::cluster(call, id);
  Json json = cluster.begin("KafkaCluster");
  json["cluster_id"] = id;
  if (metadata.controller_id >= 0)
    json["controller"] = cluster.related("brokers/" + std::to_string(metadata.controller_id));
  json["acls"] = cluster.related("acls");
  json["brokers"] = cluster.related("brokers");
  json["broker_configs"] = cluster.related("broker-configs");
  json["consumer_groups"] = cluster.related("consumer-groups");
  json["topics"] = cluster.related("topics");
  json["partition_reassignments"] = cluster.related("topics/-/partitions/-/reassignment");
  return json;
}

Json broker_json(const Call& call, const wire::MetadataResponse::Broker& broker) {
  const auto place = v3::Resource::broker(call, broker.node_id);
  Json json = place.begin("KafkaBroker");
  json["cluster_id"] = call.parts[0];
  json["broker_id"] = broker.node_id;
  json["host"] = broker.host;
  json["port"] = broker.port;
  json["rack"] = broker.rack ? Json(*broker.rack) : Json(nullptr);
  json["configs"] = place.related("configs");
  json["partition_replicas"] = place.related("partition-replicas");
  return json;
}

// Requests metadata without any topics.
Task<Outcome<Metadata>> nodes_of(Call& call) {
  const std::vector<std::string> none;
  co_return co_await call.kafka.metadata(&none);
}

}  // namespace

Task<HandlerResult> v3_clusters(Call& call) {
  const auto metadata = co_await nodes_of(call);
  if (!metadata) co_return std::unexpected(metadata.error());
  Json data = Json::array();
  data.push_back(cluster_json(call, metadata->message));
  co_return v3::list(call, "KafkaClusterList", std::move(data));
}

Task<HandlerResult> v3_cluster(Call& call) {
  const auto metadata = co_await nodes_of(call);
  if (!metadata) co_return std::unexpected(metadata.error());
  co_return json_response(cluster_json(call, metadata->message));
}

Task<HandlerResult> v3_brokers(Call& call) {
  const auto metadata = co_await nodes_of(call);
  if (!metadata) co_return std::unexpected(metadata.error());
  Json data = Json::array();
  for (const auto& broker : metadata->message.brokers) data.push_back(broker_json(call, broker));
  co_return v3::list(call, "KafkaBrokerList", std::move(data));
}

Task<HandlerResult> v3_broker(Call& call) {
  const auto metadata = co_await nodes_of(call);
  if (!metadata) co_return std::unexpected(metadata.error());
  const auto& brokers = metadata->message.brokers;
  const auto found = std::ranges::find_if(
      brokers, [&](const auto& broker) { return std::to_string(broker.node_id) == call.parts[1]; });
  if (found == brokers.end()) co_return reject(404, 40403, "there is no broker " + call.parts[1]);
  co_return json_response(broker_json(call, *found));
}

}  // namespace esc::http
