// Dispatches each request to the handler of its API, and handles ApiVersions.
#include <array>
#include <vector>

#include "../cluster/catalog_waiters.h"
#include "../cluster/redirect.h"
#include "../core/access.h"
#include "../core/api_rules.h"
#include "../groups/coordinators.h"
#include "../requests/connection.h"
#include "../requests/respond.h"
#include "esc/wire/api/api_versions.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::int16_t kOwnKeysFrom = 20'000;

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
  // The authentication may have been revoked while the request waited for its turn.
  if (request.connection != nullptr && request.connection->login().over)
    return redirect_client(broker.context(), broker.request_manager(), request);
  const bool needs_authentication = request.connection != nullptr && request.connection->login().missing;
  if (needs_authentication && !api_rules(request.header).before_authentication) {
    const bool was_here = request.connection->login().done != nullptr;
    return was_here ? end_session(broker, request)
                    : broker.request_manager().protocol_error(request, kLogInFirst);
  }
  if (broker.catalog_waiters().holds_up(request)) return broker.catalog_waiters().hold(request);
  run_handler(broker, request);
}

void run_handler(Broker& broker, Request& request) {
  const ApiRules& api = api_rules(request.header);
  if (request.header.version_supported) {
    const bool denied =
        api.acl.deny != nullptr &&
        Access(broker.context(), request).check_cluster(api.acl.operation) != wire::ErrorCode::none;
    return denied ? api.acl.deny(broker, request) : api.handler(broker, request);
  }
  if (api.key != wire::ApiKey::api_versions)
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
  std::vector<wire::ApiKey> keys;
  for (const ApiRules& api : kApiRules) {
    if (static_cast<std::int16_t>(api.key) < kOwnKeysFrom) keys.push_back(api.key);
  }
  response.api_keys = wire::advertised_versions(keys, request.memory.arena());
  response.supported_features = kSupported;
  response.finalized_features = kFinalized;
  // A node that has just started may not know the cluster's feature level yet.
  response.finalized_features_epoch = std::max(broker.context().cluster().level(), kFeatureLevelMin).value();
  broker.request_manager().respond(request, response);
}

}  // namespace
}  // namespace esc::broker
