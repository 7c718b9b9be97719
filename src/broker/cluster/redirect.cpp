#include "redirect.h"

#include <algorithm>

#include "../core/api_rules.h"
#include "../requests/connection.h"

namespace esc::broker {
namespace {

void log_redirect(CoreContext& context, const Request& request, std::string_view reason) {
  context.log().log_limited(context.client_limiter(), obs::LogLevel::info, "client_sent_elsewhere",
                            {{"reason", reason},
                             {"client", request.client().address},
                             {"client_id", request.header.client_id.value_or("")}});
}

void end_without_response(RequestManager& request_manager, Request& request) {
  request.respond = false;
  request.close_after = true;
  // franz-go treats a graceful close before the first lookup response as missing credentials and drops its
  // records, so lookups get a TCP reset. kafkajs stops fetching from a node only after a graceful close.
  request.reset_after = api_rules(request.header).is_lookup;
  request.answer.release();
  request_manager.complete(request);
}

}  // namespace

bool knows_a_leader(const ClusterView& cluster) {
  for (std::uint32_t id = 0; id < cluster.group_count(); ++id)
    if (cluster.leader(RaftGroupId(id)) != NodeId(0)) return true;
  return false;
}

void note_search_for_leaders(CoreContext& context, Request& request) {
  if (request.connection == nullptr) return;
  Nanos& since = request.connection->search_since;
  const bool alone = context.cluster().nodes().size() == 1;
  if (alone || knows_a_leader(context.cluster())) {
    since = 0;
    return;
  }
  const Nanos now = context.env().clock.now();
  if (since == 0) since = now;
  if (now - since < kLeaderTimeout) return;
  request.close_after = true;
  log_redirect(context, request, "this node knows no leader of any Raft group");
}

bool depends_on_catalog(const CoreContext& context, const Request& request) {
  if (request.connection == nullptr) return false;
  const Claim* const login = request.connection->login().done.get();
  const bool logs_in = request.header.api->key == wire::ApiKey::sasl_authenticate;
  if (logs_in || (login != nullptr && login->known_by != IdentitySource::node)) return true;
  const ListenerRules rules = context.options().rules_of(request.connection->listener());
  return context.options().authorization == settings::AuthorizationMode::on && !rules.of_administrators;
}

void redirect_client(CoreContext& context, RequestManager& request_manager, Request& request) {
  if (request.connection != nullptr && !request.connection->login().over) {
    log_redirect(context, request,
                 can_authorize_client(context, request)
                     ? "this node's topic metadata may be out of date"
                     : "this node has had no contact with the controller for 5 seconds, "
                       "so its users and ACLs may be out of date");
  }
  end_without_response(request_manager, request);
}

bool recheck_client(CoreContext& context, RequestManager& request_manager, Request& request) {
  const bool gone = request.connection != nullptr && request.connection->login().over;
  if (!gone && can_authorize_client(context, request)) return true;
  redirect_client(context, request_manager, request);
  return false;
}

// Wrappers of librdkafka report their own name, but most include "rdkafka" in the name or version.
void note_software(Request& request, std::string_view name, std::string_view version) {
  if (request.connection == nullptr) return;
  request.connection->note_software(name, version);
  request.connection->is_librdkafka =
      name.contains("rdkafka") || version.contains("rdkafka") || name.starts_with("confluent-kafka-");
}

bool send_to_coordinator(CoreContext& context, RequestManager& request_manager, Request& request) {
  if (request.connection == nullptr || !request.connection->is_librdkafka) return false;
  log_redirect(context, request,
               "the client requested the offsets of a consumer group that another node coordinates");
  end_without_response(request_manager, request);
  return true;
}

}  // namespace esc::broker
