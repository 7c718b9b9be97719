// Dispatches each request to the handler of its API, and handles ApiVersions.
#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "../cluster/catalog_waiters.h"
#include "../cluster/redirect.h"
#include "../core/access.h"
#include "../groups/coordinators.h"
#include "../handlers.h"
#include "../requests/connection.h"
#include "../requests/respond.h"
#include "cluster_denials.h"
#include "esc/wire/api/alter_nodes.h"
#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "esc/wire/api/describe_clients.h"
#include "esc/wire/api/describe_log_dirs.h"
#include "esc/wire/api/describe_nodes.h"
#include "esc/wire/api/describe_quorum.h"
#include "esc/wire/api/describe_refusals.h"
#include "esc/wire/api/describe_users.h"
#include "esc/wire/api/list_config_resources.h"
#include "esc/wire/api/list_partition_reassignments.h"
#include "esc/wire/api/node_status.h"
#include "esc/wire/api/raise_groups.h"
#include "esc/wire/api/update_features.h"

namespace esc::broker {
namespace {

using Handler = void (*)(Broker&, Request&);

// In the order of wire::kApis.
#define ESC_HANDLER(name, ...) &handle_##name,
constexpr std::array<Handler, wire::kApis.size()> kHandlers = {ESC_APIS(ESC_HANDLER)};
#undef ESC_HANDLER

// The cluster permission that a client needs before the handler runs.
struct Need {
  auth::Operation of_cluster = auth::Operation::any;  // `any` means that none is needed
  void (*reject)(Broker&, Request&) = nullptr;
};

template <class Response>
constexpr Need cluster(auth::Operation operation) {
  return {operation, [](Broker& broker, Request& request) {
            Response response;
            response.error_code = wire::ErrorCode::cluster_authorization_failed;
            broker.request_manager().respond(request, response);
          }};
}

// Returns nullopt for an API that is missing from the switch, which fails the static_assert below.
constexpr std::optional<Need> need_of(wire::ApiKey key) {
  using enum wire::ApiKey;
  using auth::Operation;
  switch (key) {
    // These APIs need no permission.
    case api_versions:
    case sasl_handshake:
    case sasl_authenticate:
    case describe_cluster: return Need{};
    // These handlers authorize each resource and omit those that the client may not see.
    case produce:
    case fetch:
    case list_offsets:
    case metadata:
    case offset_commit:
    case offset_fetch:
    case find_coordinator:
    case join_group:
    case heartbeat:
    case leave_group:
    case sync_group:
    case describe_groups:
    case list_groups:
    case create_topics:
    case delete_topics:
    case delete_records:
    case init_producer_id:
    case offset_for_leader_epoch:
    case add_offsets_to_txn:
    case add_partitions_to_txn:
    case end_txn:
    case txn_offset_commit:
    case write_txn_markers:
    case describe_configs:
    case alter_configs:
    case create_partitions:
    case delete_groups:
    case incremental_alter_configs:
    case offset_delete:
    case describe_producers:
    case describe_transactions:
    case list_transactions:
    case consumer_group_heartbeat:
    case consumer_group_describe:
    case describe_topic_partitions:
    case group_lag: return Need{};
    // These handlers check for an administrator or for a permission that depends on the request.
    case create_acls:
    case delete_acls:
    case alter_user_scram_credentials:
    case alter_client_quotas:
    case alter_user:
    case upgrade: return Need{};

    case describe_acls: return cluster<wire::DescribeAclsResponse>(Operation::describe);
    case describe_log_dirs: return cluster<wire::DescribeLogDirsResponse>(Operation::describe);
    case describe_nodes: return cluster<wire::DescribeNodesResponse>(Operation::describe);
    case describe_quorum: return cluster<wire::DescribeQuorumResponse>(Operation::describe);
    case describe_refusals: return cluster<wire::DescribeRefusalsResponse>(Operation::describe);
    case describe_user_scram_credentials:
      return Need{Operation::describe, &deny_describe_user_scram_credentials};
    case describe_users: return cluster<wire::DescribeUsersResponse>(Operation::describe);
    case list_partition_reassignments:
      return cluster<wire::ListPartitionReassignmentsResponse>(Operation::describe);
    case node_status: return cluster<wire::NodeStatusResponse>(Operation::describe);

    case describe_client_quotas:
      return cluster<wire::DescribeClientQuotasResponse>(Operation::describe_configs);
    case list_config_resources:
      return cluster<wire::ListConfigResourcesResponse>(Operation::describe_configs);

    case alter_nodes: return cluster<wire::AlterNodesResponse>(Operation::alter);
    case alter_partition_reassignments: return Need{Operation::alter, &deny_alter_partition_reassignments};
    case describe_clients: return cluster<wire::DescribeClientsResponse>(Operation::alter);
    case elect_leaders: return Need{Operation::alter, &deny_elect_leaders};
    case raise_groups: return cluster<wire::RaiseGroupsResponse>(Operation::alter);
    case update_features: return cluster<wire::UpdateFeaturesResponse>(Operation::alter);
  }
  return std::nullopt;
}

static_assert(std::ranges::all_of(wire::kApis,
                                  [](const wire::ApiInfo& api) { return need_of(api.key).has_value(); }),
              "add the permission that the new API requires to need_of()");

// In the order of wire::kApis.
#define ESC_NEED(name, ...) *need_of(wire::ApiKey::name),
constexpr std::array<Need, wire::kApis.size()> kNeeds = {ESC_APIS(ESC_NEED)};
#undef ESC_NEED

constexpr std::int16_t kOwnKeysFrom = 20'000;

constexpr bool is_of_transactions(wire::ApiKey key) {
  return key >= wire::ApiKey::add_partitions_to_txn && key <= wire::ApiKey::txn_offset_commit;
}

// Returns the lowest feature level at which the API is advertised.
constexpr FeatureLevel since(wire::ApiKey key) {
  const bool assigns =
      key == wire::ApiKey::consumer_group_heartbeat || key == wire::ApiKey::consumer_group_describe;
  const bool of_level_3 = key == wire::ApiKey::describe_user_scram_credentials ||
                          key == wire::ApiKey::alter_user_scram_credentials ||
                          key == wire::ApiKey::alter_client_quotas || is_of_transactions(key);
  return assigns ? kConsumerGroupsSince : of_level_3 ? FeatureLevel(3) : kFeatureLevelFirst;
}

// Kafka's feature names. The minimum version is 1 because older Java clients reject a response with 0.
constexpr std::string_view kGroupFeature = "group.version";
constexpr std::string_view kTransactionFeature = "transaction.version";
constexpr std::array<wire::ApiVersionsResponse::SupportedFeature, 2> kSupported = {
    {{.name = kGroupFeature, .min_version = 1, .max_version = 1},
     {.name = kTransactionFeature, .min_version = 1, .max_version = 2}}};
constexpr std::array<wire::ApiVersionsResponse::FinalizedFeature, 2> kFinalized = {
    {{.name = kGroupFeature, .max_version_level = 1, .min_version_level = 1},
     {.name = kTransactionFeature, .max_version_level = 2, .min_version_level = 2}}};

void end_session(Broker& broker, Request& request);
void respond_to_api_versions(Broker& broker, Request& request, wire::ErrorCode code);
bool is_addressed_to_this_node(const CoreContext& context, const wire::ApiVersionsRequest& asked);
wire::ErrorCode validate_api_versions(const CoreContext& context, std::int16_t version,
                                      const wire::ApiVersionsRequest& asked);

}  // namespace

void handle_request(Broker& broker, Request& request) {
  if (request.connection != nullptr) request.connection->note_client_id(request.header.client_id);
  const bool needs_authentication = request.connection != nullptr && request.connection->login().missing;
  if (needs_authentication && !allowed_before_authentication(request.header.api->key)) {
    const bool was_here = request.connection->login().done != nullptr;
    return was_here ? end_session(broker, request)
                    : broker.request_manager().protocol_error(request, kLogInFirst);
  }
  if (broker.catalog_waiters().holds_up(request)) return broker.catalog_waiters().hold(request);
  run_handler(broker, request);
}

void run_handler(Broker& broker, Request& request) {
  const wire::ApiInfo* const api = request.header.api;
  const auto place = static_cast<std::size_t>(api - wire::kApis.data());
  if (request.header.version_supported) {
    const Need& need = kNeeds[place];
    const bool rejected =
        need.reject != nullptr &&
        Access(broker.context(), request).check_cluster(need.of_cluster) != wire::ErrorCode::none;
    return rejected ? need.reject(broker, request) : kHandlers[place](broker, request);
  }
  if (api->key != wire::ApiKey::api_versions)
    return broker.request_manager().protocol_error(request, "this version of the API is not supported");
  request.header.version = 0;  // KIP-511: the client reads the supported versions and retries
  respond_to_api_versions(broker, request, wire::ErrorCode::unsupported_version);
}

void handle_api_versions(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::ApiVersionsRequest>(request);
  if (asked == nullptr) return;
  note_software(request, asked->client_software_name, asked->client_software_version);
  respond_to_api_versions(broker, request,
                          validate_api_versions(broker.context(), request.header.version, *asked));
}

namespace {

// Closes an expired session. Some clients never reauthenticate in place, but they do reconnect.
void end_session(Broker& broker, Request& request) {
  CoreContext& context = broker.context();
  context.log().log_limited(context.client_limiter(), obs::LogLevel::info, "client_closed",
                            {{"reason", kLogInAgain}, {"client", request.client().address}});
  request.respond = false;
  request.close_after = true;
  broker.request_manager().complete(request);
}

wire::ErrorCode validate_api_versions(const CoreContext& context, std::int16_t version,
                                      const wire::ApiVersionsRequest& asked) {
  const bool valid = version < 3 || (wire::valid_client_software(asked.client_software_name) &&
                                     wire::valid_client_software(asked.client_software_version));
  if (!valid) return wire::ErrorCode::invalid_request;
  return is_addressed_to_this_node(context, asked) ? wire::ErrorCode::none
                                                   : wire::ErrorCode::rebootstrap_required;
}

// Returns false if the client expected another cluster or node, which means that its metadata is stale.
bool is_addressed_to_this_node(const CoreContext& context, const wire::ApiVersionsRequest& asked) {
  return asked.cluster_id.value_or(context.options().cluster_id) == context.options().cluster_id &&
         (asked.node_id < 0 || asked.node_id == to_wire(context.options().node));
}

void respond_to_api_versions(Broker& broker, Request& request, wire::ErrorCode code) {
  wire::ApiVersionsResponse response;
  response.error_code = code;
  const FeatureLevel level = broker.context().cluster().level();
  std::vector<wire::ApiKey> keys;
  for (const wire::ApiInfo& api : wire::kApis) {
    // Clients cache this response, and a node that just started with an empty disk may later be their
    // transaction coordinator.
    const bool offered =
        since(api.key) <= level || (is_of_transactions(api.key) && !broker.context().cluster().current());
    if (static_cast<std::int16_t>(api.key) < kOwnKeysFrom && offered) keys.push_back(api.key);
  }
  response.api_keys = wire::advertised_versions(keys, request.memory.arena());
  if (level >= kConsumerGroupsSince) {
    const std::size_t features = level >= txn::kSince ? 2 : 1;
    response.supported_features = std::span(kSupported).first(features);
    response.finalized_features = std::span(kFinalized).first(features);
    response.finalized_features_epoch = level.value();
  }
  broker.request_manager().respond(request, response);
}

}  // namespace
}  // namespace esc::broker
