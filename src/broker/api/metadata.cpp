// Handles Metadata and DescribeCluster. Metadata first creates unknown topics if automatic creation is
// allowed.
#include "esc/wire/api/metadata.h"

#include <algorithm>

#include "../cluster/catalog_waiters.h"
#include "../cluster/client_address.h"
#include "../cluster/redirect.h"
#include "../cluster/replica_lists.h"
#include "../core/access.h"
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/catalog/topic_name.h"
#include "esc/wire/api/describe_cluster.h"
#include "esc/wire/api/describe_nodes.h"
#include "handlers.h"
#include "mutations.h"

namespace esc::broker {
namespace {

// Lists the brokers. Omits unreachable nodes unless `also_gone` is set, because clients would keep connecting
// to them.
template <class Node>
std::span<Node> named(std::span<Node> room, const ClusterView& cluster, const Request& request,
                      std::int32_t Node::* id, bool also_gone = false) {
  std::size_t count = 0;
  for (const NodeView& node : cluster.nodes()) {
    const auto address = address_for(request, node.record);
    if (!address || (node.gone && !also_gone)) continue;
    room[count].*id = to_wire(node.record.node);
    room[count].host = address->host;
    room[count].port = address->port;
    if (!node.record.rack.empty()) room[count].rack = node.record.rack;
    ++count;
  }
  return room.first(count);
}

// Returns the requested name, or null for a lookup by id, in which the Java client sends an empty name.
wire::NullableString name_asked(const wire::MetadataRequest::Topic& topic) {
  return topic.topic_id == wire::Uuid{} ? topic.name : std::nullopt;
}

struct Builder {
  const ClusterView& cluster;
  const Access& access;
  Request& request;
  std::span<const Replicas> replicas;  // indexed by Raft group
  bool operations = false;             // include authorized operations
  bool dedup_id = false;               // include dedup.id
  bool failed = false;
  std::size_t orders_seen = 0;  // position in the topic creations, which are in request order

  wire::MetadataResponse::Topic topic(const TopicView& view) {
    const catalog::Topic& known = *view.topic;
    wire::MetadataResponse::Topic answer;
    answer.name = known.name;
    answer.topic_id = to_uuid(known.id);
    if (dedup_id && view.settings.dedup_window_ms > 0) answer.dedup_id = view.settings.dedup_id;
    if (operations) {
      answer.topic_authorized_operations =
          access.authorized_operations(auth::ResourceType::topic, known.name);
    }
    const auto partitions =
        request.memory.allocate<wire::MetadataResponse::Partition>(known.partitions.size());
    failed = failed || partitions.data() == nullptr;
    for (std::size_t i = 0; i < partitions.size(); ++i)
      describe_partition(cluster, replicas, known, i, partitions[i]);
    answer.partitions = partitions;
    return answer;
  }

  // Describes a topic that the request lists explicitly.
  wire::MetadataResponse::Topic look_up(const wire::MetadataRequest::Topic& asked, const AdminCall* created) {
    const wire::NullableString name = name_asked(asked);
    const TopicView* const view = find_topic(cluster, !name, asked.topic_id, name.value_or(""));
    const std::string_view known = view != nullptr ? std::string_view(view->topic->name) : name.value_or("");
    const wire::ErrorCode rejection =
        known.empty() ? wire::ErrorCode::none : access.check_topic(auth::Operation::describe, known);
    if (rejection == wire::ErrorCode::none) return view == nullptr ? unknown(asked, created) : topic(*view);
    wire::MetadataResponse::Topic rejected;
    rejected.name = name;
    rejected.topic_id = asked.topic_id;
    rejected.error_code = rejection;
    return rejected;
  }

  wire::MetadataResponse::Topic unknown(const wire::MetadataRequest::Topic& asked, const AdminCall* created) {
    wire::MetadataResponse::Topic answer;
    answer.name = name_asked(asked);
    answer.topic_id = asked.topic_id;
    answer.error_code =
        answer.name ? wire::ErrorCode::unknown_topic_or_partition : wire::ErrorCode::unknown_topic_id;
    if (operations && answer.name) {
      answer.topic_authorized_operations =
          access.authorized_operations(auth::ResourceType::topic, *answer.name);
    }
    if (answer.name && catalog::topic_name_problem(*answer.name) != nullptr) {
      answer.error_code = wire::ErrorCode::invalid_topic;
      return answer;
    }
    if (created == nullptr || !answer.name) return answer;
    const auto rest = std::span(created->admin_requests).subspan(orders_seen);
    const auto admin_request = std::ranges::find(rest, *answer.name, [](const catalog::CatalogRequest& each) {
      return std::string_view(std::get<catalog::CreateTopic>(each.asked).topic);
    });
    if (admin_request == rest.end()) return answer;
    orders_seen += static_cast<std::size_t>(admin_request - rest.begin()) + 1;
    // After these outcomes a retry finds or creates the topic, so return a retriable error.
    const wire::ErrorCode code = admin_request->outcome.code;
    const bool soon = code == wire::ErrorCode::none || code == wire::ErrorCode::topic_already_exists ||
                      code == wire::ErrorCode::not_controller || code == wire::ErrorCode::request_timed_out ||
                      code == wire::ErrorCode::throttling_quota_exceeded;
    answer.error_code = soon ? wire::ErrorCode::leader_not_available : code;
    return answer;
  }
};

// A topic that is created automatically would keep the mirror from copying the source's topic of that name.
bool is_mirrored(const catalog::Catalog& catalog, std::string_view topic) {
  return std::ranges::any_of(catalog.mirrors(),
                             [&](const auto& named) { return named.second.topics.selects(topic); });
}

void respond_to_metadata(Broker& broker, Request& request, const wire::MetadataRequest& asked,
                         const AdminCall* created);
bool wants_all(const wire::MetadataRequest& asked, std::int16_t version);
std::int32_t controller_id(const ClusterView& cluster);
std::int32_t cluster_operations(CoreContext& context, const Request& request);

}  // namespace

void handle_metadata(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::MetadataRequest>(request);
  if (asked == nullptr) return;
  const bool wants_nodes_only = asked->topics && asked->topics->empty() && request.header.version > 0;
  if (!broker.context().cluster().current() && !wants_nodes_only)
    return broker.catalog_waiters().hold(request);
  const bool may_create = broker.context().options().auto_create_topics && asked->allow_auto_topic_creation;
  if (wants_all(*asked, request.header.version) || !may_create)
    return respond_to_metadata(broker, request, *asked, nullptr);
  const Access access(broker.context(), request);
  auto call = std::make_unique<AdminCall>();
  for (const wire::MetadataRequest::Topic& topic : *asked->topics) {
    const wire::NullableString name = name_asked(topic);
    if (!name || broker.context().cluster().find(*name) != nullptr ||
        catalog::topic_name_problem(*name) != nullptr)
      continue;
    // The nodes create the audit topic themselves, with special settings.
    if (*name == kAuditTopic && broker.context().has_audit_topic()) continue;
    if (is_mirrored(broker.context().cluster().catalog(), *name)) continue;
    // Skip silently here. look_up() reports the denial.
    if (!access.allows(auth::Operation::describe, auth::ResourceType::topic, *name)) continue;
    catalog::CatalogRequest& admin_request =
        call->admin_requests.emplace_back(catalog::CreateTopic{.topic = std::string(*name)});
    if (const auto rejection = access.check_creation(*name); rejection != wire::ErrorCode::none)
      admin_request.reject(rejection, {});
    else if (broker.context().cluster().catalog().find_deleted(*name) != nullptr)
      admin_request.reject(wire::ErrorCode::leader_not_available,
                           {});  // the client retries, and need not wait here
    call->automatic = true;
  }
  if (call->admin_requests.empty()) return respond_to_metadata(broker, request, *asked, nullptr);
  request.state = const_cast<wire::MetadataRequest*>(asked);
  call->request = &request;
  count_mutations(broker, *call, true);
  call->finish = [](Broker& origin, AdminCall& finished) {
    respond_to_metadata(origin, *finished.request,
                        *static_cast<wire::MetadataRequest*>(finished.request->state), &finished);
  };
  submit_client_call(broker, std::move(call));
}

void handle_describe_cluster(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DescribeClusterRequest>(request);
  if (asked == nullptr) return;
  const ClusterView& cluster = broker.context().cluster();
  const auto brokers = request.memory.allocate<wire::DescribeClusterResponse::Broker>(cluster.nodes().size());
  if (brokers.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the nodes");
  wire::DescribeClusterResponse response;
  response.cluster_id = broker.context().options().cluster_id;
  response.controller_id = controller_id(cluster);
  using Node = wire::DescribeClusterResponse::Broker;
  const auto nodes = named(brokers, cluster, request, &Node::broker_id, asked->include_fenced_brokers);
  for (Node& node : nodes)
    node.is_fenced = cluster.find_node(NodeId(static_cast<std::uint32_t>(node.broker_id)))->gone;
  response.brokers = nodes;
  if (asked->include_cluster_authorized_operations)
    response.cluster_authorized_operations = cluster_operations(broker.context(), request);
  response.endpoint_type = asked->endpoint_type;
  broker.request_manager().respond(request, response);
}

void handle_describe_nodes(Broker& broker, Request& request) {
  if (broker.request_manager().decode<wire::DescribeNodesRequest>(request) == nullptr) return;
  const std::vector<NodeView>& known = broker.context().cluster().nodes();
  const auto nodes = request.memory.allocate<wire::DescribeNodesResponse::Node>(known.size());
  if (nodes.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the nodes");
  for (std::size_t i = 0; i < known.size(); ++i) {
    const NodeRecord& record = known[i].record;
    const auto address = address_for(request, record).value_or(ClientAddress{record.host, record.port});
    nodes[i] = {.node_id = to_wire(record.node),
                .host = address.host,
                .port = address.port,
                .peer_host = record.peer_host,
                .peer_port = record.peer_port,
                .rack = record.rack,
                .gone = known[i].gone,
                .leaving = record.leaving || broker.context().cluster().catalog().is_draining(record.node)};
  }
  wire::DescribeNodesResponse response;
  response.node_id = to_wire(broker.context().options().node);
  response.recorded = !broker.context().cluster().catalog().nodes().nodes.empty();
  response.nodes = nodes;
  broker.request_manager().respond(request, response);
}

namespace {

void respond_to_metadata(Broker& broker, Request& request, const wire::MetadataRequest& asked,
                         const AdminCall* created) {
  const ClusterView& cluster = broker.context().cluster();
  const std::span<const Replicas> replicas = list_replicas(cluster, request);
  const auto brokers = request.memory.allocate<wire::MetadataResponse::Broker>(cluster.nodes().size());
  const bool all = wants_all(asked, request.header.version);
  const auto topics = request.memory.allocate<wire::MetadataResponse::Topic>(all ? cluster.topics().size()
                                                                                 : asked.topics->size());
  if (replicas.empty() || brokers.data() == nullptr || topics.data() == nullptr) {
    broker.request_manager().protocol_error(request, "no memory for the metadata response");
    return;
  }
  const Access access(broker.context(), request);
  Builder builder{
      cluster, access, request, replicas, asked.include_topic_authorized_operations, asked.include_dedup_id};
  std::size_t at = 0;
  if (all) {
    for (const auto& [name, view] : cluster.topics())
      if (access.shows_topic(name)) topics[at++] = builder.topic(view);
  } else {
    for (const wire::MetadataRequest::Topic& topic : *asked.topics)
      topics[at++] = builder.look_up(topic, created);
  }
  if (builder.failed) {
    broker.request_manager().protocol_error(request, "no memory for the metadata response");
    return;
  }
  wire::MetadataResponse response;
  response.brokers = named(brokers, cluster, request, &wire::MetadataResponse::Broker::node_id);
  response.cluster_id = broker.context().options().cluster_id;
  response.controller_id = controller_id(cluster);
  response.topics = topics.first(at);
  if (asked.include_cluster_authorized_operations)
    response.cluster_authorized_operations = cluster_operations(broker.context(), request);
  note_search_for_leaders(broker.context(), request);
  broker.request_manager().respond(request, response);
}

bool wants_all(const wire::MetadataRequest& asked, std::int16_t version) {
  return !asked.topics || (version == 0 && asked.topics->empty());
}

std::int32_t cluster_operations(CoreContext& context, const Request& request) {
  const Access access(context, request);
  if (!access.allows(auth::Operation::describe, auth::ResourceType::cluster, auth::kClusterName)) return 0;
  return access.authorized_operations(auth::ResourceType::cluster, auth::kClusterName);
}

// Returns the controller (the leader of Raft group 0), or -1 if it is unknown.
std::int32_t controller_id(const ClusterView& cluster) {
  return to_wire(cluster.leader(catalog::kCatalogGroup));
}

}  // namespace
}  // namespace esc::broker
