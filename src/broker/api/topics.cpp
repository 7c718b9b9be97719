// Handles CreateTopics, DeleteTopics and CreatePartitions by sending admin requests to the controller.
#include <algorithm>
#include <map>

#include "../cluster/replica_lists.h"
#include "../core/access.h"
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/catalog/replication_factor.h"
#include "esc/wire/api/create_partitions.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/delete_topics.h"
#include "handlers.h"
#include "mutations.h"
#include "shown_settings.h"

namespace esc::broker {
namespace {

// The first API versions that support THROTTLING_QUOTA_EXCEEDED (89), from KIP-599.
constexpr std::int16_t kStrictCreation = 6;
constexpr std::int16_t kStrictDeletion = 5;
constexpr std::int16_t kStrictGrowth = 3;

constexpr std::string_view kNoAssignments =
    "the cluster chooses the nodes of a partition; specify a partition count and a replication factor "
    "instead of an assignment";

template <class T>
std::span<T> answers(Broker& broker, AdminCall& call) {
  const auto results = call.request->memory.allocate<T>(call.admin_requests.size());
  if (results.data() == nullptr)
    broker.request_manager().protocol_error(*call.request, "no memory for the response");
  return results;
}

using AskedAssignment = wire::CreatePartitionsRequest::Assignment;

bool names_nodes(const CoreContext& context, std::span<const std::int32_t> ids) {
  return std::ranges::all_of(ids, [&](std::int32_t id) {
    return id > 0 && context.cluster().find_node(NodeId(static_cast<std::uint32_t>(id))) != nullptr;
  });
}

void reject(catalog::CatalogRequest& admin_request, wire::ErrorCode right);
void authorize_deletion(const ClusterView& cluster, const Access& access,
                        catalog::CatalogRequest& admin_request);
template <class Asked>
void reject_duplicates(std::vector<catalog::CatalogRequest>& admin_requests);
void respond_to_create_partitions(Broker& broker, AdminCall& call);
void respond_to_delete_topics(Broker& broker, AdminCall& call);
void respond_to_create_topics(Broker& broker, AdminCall& call);
wire::NullableString message_of(const catalog::AdminOutcome& outcome);

}  // namespace

void handle_create_topics(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::CreateTopicsRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(request, &respond_to_create_topics, asked->validate_only);
  const Access access(broker.context(), request);
  const std::vector<NodeView>& nodes = broker.context().cluster().nodes();
  const bool is_placed = !broker.context().cluster().catalog().placements().empty();
  for (const auto& topic : asked->topics) {
    catalog::CreateTopic wanted{.topic = std::string(topic.name),
                                .partitions = topic.num_partitions,
                                .replication_factor = topic.replication_factor};
    for (const auto& config : topic.configs) {
      if (config.value) wanted.settings.emplace_back(std::string(config.name), std::string(*config.value));
    }
    if (!topic.assignments.empty()) wanted.partitions = static_cast<std::int32_t>(topic.assignments.size());
    // Only the Raft groups that are on every node can satisfy an assignment.
    if (!topic.assignments.empty() && is_placed)
      wanted.replication_factor = static_cast<std::int16_t>(nodes.size());
    catalog::CatalogRequest& admin_request = call->admin_requests.emplace_back(std::move(wanted));
    if (!topic.assignments.empty() && (topic.num_partitions != -1 || topic.replication_factor != -1))
      admin_request.reject(
          wire::ErrorCode::invalid_request,
          "specify either a partition count and replication factor or a replica assignment, not both");
    for (const auto& assignment : topic.assignments) {
      const auto id_of = [](const NodeView& node) { return to_wire(node.record.node); };
      if (std::ranges::is_permutation(nodes, assignment.broker_ids, {}, id_of)) continue;
      admin_request.reject(wire::ErrorCode::invalid_replica_assignment,
                           is_placed ? std::string(kNoAssignments)
                                     : "an assignment must have all " + std::to_string(nodes.size()) +
                                           " nodes; list each node once, in any order");
    }
    reject(admin_request, access.check_creation(topic.name));
  }
  reject_duplicates<catalog::CreateTopic>(call->admin_requests);
  count_mutations(broker, *call, request.header.version >= kStrictCreation);
  submit_client_call(broker, std::move(call));
}

void handle_delete_topics(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DeleteTopicsRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(request, &respond_to_delete_topics);
  for (const auto& topic : asked->topics) {
    catalog::DeleteTopic wanted{.topic = {}, .id = topic.topic_id.bytes};
    if (topic.name) wanted.topic = std::string(*topic.name);
    call->admin_requests.emplace_back(std::move(wanted));
  }
  for (const std::string_view name : asked->topic_names)
    call->admin_requests.emplace_back(catalog::DeleteTopic{.topic = std::string(name)});
  const Access access(broker.context(), request);
  for (catalog::CatalogRequest& admin_request : call->admin_requests)
    authorize_deletion(broker.context().cluster(), access, admin_request);
  reject_duplicates<catalog::DeleteTopic>(call->admin_requests);
  count_mutations(broker, *call, request.header.version >= kStrictDeletion);
  submit_client_call(broker, std::move(call));
}

void handle_create_partitions(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::CreatePartitionsRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(request, &respond_to_create_partitions, asked->validate_only);
  const Access access(broker.context(), request);
  for (const auto& topic : asked->topics) {
    catalog::CatalogRequest& admin_request = call->admin_requests.emplace_back(
        catalog::AddPartitions{.topic = std::string(topic.name), .total = topic.count});
    for (const auto& assignment : topic.assignments.value_or(wire::Array<AskedAssignment>())) {
      if (names_nodes(broker.context(), assignment.broker_ids)) continue;
      admin_request.reject(wire::ErrorCode::invalid_replica_assignment,
                           "the replica assignment names a node that is not in the cluster");
    }
    reject(admin_request, access.check_topic(auth::Operation::alter, topic.name));
  }
  reject_duplicates<catalog::AddPartitions>(call->admin_requests);
  count_mutations(broker, *call, request.header.version >= kStrictGrowth);
  submit_client_call(broker, std::move(call));
}

namespace {

// Rejects the admin request unless the authorization result `right` is NONE.
void reject(catalog::CatalogRequest& admin_request, wire::ErrorCode right) {
  if (right != wire::ErrorCode::none) admin_request.reject(right, std::string(kNotAuthorized));
}

// As in Kafka, only a client that may describe the topic learns whether a name exists, or which name an id
// has.
void authorize_deletion(const ClusterView& cluster, const Access& access,
                        catalog::CatalogRequest& admin_request) {
  if (access.unlimited()) return;
  const auto& wanted = std::get<catalog::DeleteTopic>(admin_request.asked);
  const bool by_id = wanted.topic.empty();
  const catalog::Topic* const topic =
      by_id ? cluster.catalog().find(wanted.id) : cluster.catalog().find(wanted.topic);
  // ACLs apply to names, so this node cannot authorize an id that it does not know.
  if (by_id && topic == nullptr)
    return admin_request.reject(wire::ErrorCode::unknown_topic_id, "no such topic");
  const std::string& name = topic != nullptr ? topic->name : wanted.topic;
  if (access.cluster_covers(auth::Operation::remove, name)) return;
  const wire::ErrorCode denial = access.check_topic(auth::Operation::remove, name);
  if (denial == wire::ErrorCode::none) {
    if (!by_id) reject(admin_request, access.check_topic(auth::Operation::describe, name));
    return;
  }
  reject(admin_request, denial);
  if (!access.allows(auth::Operation::describe, auth::ResourceType::topic, name)) return;
  if (topic == nullptr)
    return admin_request.reject(wire::ErrorCode::unknown_topic_or_partition, "no such topic");
  admin_request.outcome.topic = name;
}

// As in Kafka, a topic that a request lists twice gets a single result with an error.
template <class Asked>
void reject_duplicates(std::vector<catalog::CatalogRequest>& admin_requests) {
  std::vector<catalog::CatalogRequest> once;
  once.reserve(admin_requests.size());
  std::map<std::string, std::size_t> places;
  for (catalog::CatalogRequest& admin_request : admin_requests) {
    const std::string& topic = std::get<Asked>(admin_request.asked).topic;
    const auto [place, is_new] = places.try_emplace(topic, once.size());
    if (is_new || topic.empty()) {
      once.push_back(std::move(admin_request));
    } else {
      once[place->second].reject(wire::ErrorCode::invalid_request,
                                 "the request names this topic more than once");
    }
  }
  admin_requests = std::move(once);
}

void respond_to_create_partitions(Broker& broker, AdminCall& call) {
  const auto results = answers<wire::CreatePartitionsResponse::Topic>(broker, call);
  if (results.data() == nullptr) return;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto& [asked, outcome, settled] = call.admin_requests[i];
    results[i].name = std::get<catalog::AddPartitions>(asked).topic;
    results[i].error_code = outcome.code;
    results[i].error_message = message_of(outcome);
  }
  wire::CreatePartitionsResponse response;
  response.results = results;
  broker.request_manager().respond(*call.request, response);
}

void respond_to_delete_topics(Broker& broker, AdminCall& call) {
  const auto results = answers<wire::DeleteTopicsResponse::Topic>(broker, call);
  if (results.data() == nullptr) return;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto& [asked, outcome, settled] = call.admin_requests[i];
    const auto& admin_request = std::get<catalog::DeleteTopic>(asked);
    const std::string& topic = admin_request.topic.empty() ? outcome.topic : admin_request.topic;
    if (!topic.empty()) results[i].name = topic;
    results[i].topic_id = to_uuid(outcome.id == TopicId{} ? admin_request.id : outcome.id);
    results[i].error_code = outcome.code;
    results[i].error_message = message_of(outcome);
  }
  wire::DeleteTopicsResponse response;
  response.responses = results;
  broker.request_manager().respond(*call.request, response);
}

// A response for more topics omits their settings, which might not fit in memory.
constexpr std::size_t kShownTopicsMax = 200;

// The settings of a created topic with their sources (KIP-525). Topics with equal settings share one list.
using CreatedConfigs = std::vector<wire::CreateTopicsResponse::Config>;
struct CreatedSettings {
  std::vector<Setting> settings;
  CreatedConfigs answers;
};

const CreatedConfigs& show_created(const Broker& broker, const catalog::Settings& settings,
                                   std::map<catalog::Settings, CreatedSettings>& shown) {
  const auto [at, is_new] = shown.try_emplace(settings);
  CreatedSettings& created = at->second;
  if (!is_new) return created.answers;
  catalog::Settings overrides = settings;
  settings::adopt_new_defaults(overrides);
  created.settings = settings_of_topic(broker.context(),
                                       resolve(broker.context().cluster().defaults(), overrides), overrides);
  for (const Setting& setting : created.settings) {
    const Setting::Layer& in_force = setting.layers.front();
    created.answers.push_back({.name = setting.key,
                               .value = std::string_view(in_force.value),
                               .read_only = setting.read_only,
                               .config_source = static_cast<std::int8_t>(in_force.source)});
  }
  return created.answers;
}

// Returns the lowest replication factor among the topic's partitions. The planner may still be applying a
// topic's own factor.
std::size_t fewest_replicas(const CoreContext& context, const TopicId& id, std::int16_t requested) {
  const ClusterView& cluster = context.cluster();
  std::size_t fewest = context.replication_factor();
  const TopicView* const view = cluster.find(id);
  if (view == nullptr)  // the request was only validated
    return std::cmp_greater(requested, fewest) ? static_cast<std::size_t>(requested) : fewest;
  if (const std::size_t own = catalog::own_factor(view->topic->overrides); own != 0)
    return std::min(own, cluster.nodes().size());
  for (const catalog::PartitionAssignment& partition : view->topic->partitions)
    fewest = std::min(fewest, cluster.replicas(partition.group).size());
  return fewest;
}

void respond_to_create_topics(Broker& broker, AdminCall& call) {
  const auto results = answers<wire::CreateTopicsResponse::Topic>(broker, call);
  if (results.data() == nullptr) return;
  const bool with_settings = call.request->header.version >= 5 && results.size() <= kShownTopicsMax;
  std::map<catalog::Settings, CreatedSettings> shown;
  const Access access(broker.context(), *call.request);
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto& [asked, outcome, settled] = call.admin_requests[i];
    const auto& admin_request = std::get<catalog::CreateTopic>(asked);
    results[i].name = admin_request.topic;
    results[i].error_code = outcome.code;
    results[i].error_message = message_of(outcome);
    if (outcome.code != wire::ErrorCode::none) continue;
    results[i].topic_id = to_uuid(outcome.id);
    results[i].configs.emplace();
    if (call.request->header.version >= 5 &&
        !access.shows(auth::ResourceType::topic, admin_request.topic, auth::Operation::describe_configs)) {
      results[i].topic_config_error_code = wire::ErrorCode::topic_authorization_failed;
      continue;
    }
    results[i].num_partitions = outcome.partitions;
    results[i].replication_factor = static_cast<std::int16_t>(
        fewest_replicas(broker.context(), outcome.id, admin_request.replication_factor));
    if (with_settings) results[i].configs = show_created(broker, admin_request.settings, shown);
  }
  wire::CreateTopicsResponse response;
  response.topics = results;
  broker.request_manager().respond(*call.request, response);
}

wire::NullableString message_of(const catalog::AdminOutcome& outcome) {
  if (outcome.message.empty()) return std::nullopt;
  return std::string_view(outcome.message);
}

}  // namespace
}  // namespace esc::broker
