// Handles FindCoordinator. The coordinator is the leader of the Raft group that stores the consumer group or
// transactional id.
#include "esc/wire/api/find_coordinator.h"

#include "../cluster/client_address.h"
#include "../cluster/redirect.h"
#include "../core/access.h"
#include "../groups/coordinators.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

using Coordinator = wire::FindCoordinatorResponse::Coordinator;

constexpr std::int8_t kKeyTypeGroup = 0;

constexpr std::int8_t kKeyTypeTransaction = 1;

Coordinator locate(CoreContext& context, const Request& request, std::int8_t key_type, std::string_view key);
Coordinator reject(wire::ErrorCode code, std::string_view message);

}  // namespace

void handle_find_coordinator(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::FindCoordinatorRequest>(request);
  if (asked == nullptr) return;
  const auto coordinators = request.memory.allocate<Coordinator>(asked->coordinator_keys.size());
  if (coordinators.data() == nullptr && !asked->coordinator_keys.empty()) {
    broker.request_manager().protocol_error(request, "no memory for the coordinators");
    return;
  }
  for (std::size_t i = 0; i < coordinators.size(); ++i) {
    coordinators[i] = locate(broker.context(), request, asked->key_type, asked->coordinator_keys[i]);
    coordinators[i].key = asked->coordinator_keys[i];
  }
  wire::FindCoordinatorResponse response;
  if (request.header.version < 4) {
    const Coordinator one = locate(broker.context(), request, asked->key_type, asked->key);
    response.error_code = one.error_code;
    response.error_message = one.error_message;
    response.node_id = one.node_id;
    response.host = one.host;
    response.port = one.port;
  }
  response.coordinators = coordinators;
  note_search_for_leaders(broker.context(), request);
  broker.request_manager().respond(request, response);
}

namespace {

Coordinator locate(CoreContext& context, const Request& request, std::int8_t key_type, std::string_view key) {
  const bool of_group = key_type == kKeyTypeGroup;
  if (!of_group && key_type != kKeyTypeTransaction)
    return reject(wire::ErrorCode::invalid_request, "unknown key type");
  if (key.empty() && of_group) return reject(wire::ErrorCode::invalid_group_id, "the group id is empty");
  if (key.empty()) return reject(wire::ErrorCode::invalid_request, "the transactional id is empty");
  const auto type = of_group ? auth::ResourceType::group : auth::ResourceType::transactional_id;
  if (const auto rejection = Access(context, request).check(auth::Operation::describe, type, key);
      rejection != wire::ErrorCode::none) {
    return reject(
        rejection,
        of_group
            ? "Group authorization failed: the ACLs do not allow the client to describe this consumer group"
            : "Transactional id authorization failed: the ACLs do not allow the client to describe this id");
  }
  const RaftGroupId home = coordinator_group(key, context.options().first_groups());
  const NodeView* leader = context.cluster().find_node(context.cluster().leader(home));
  if (leader == nullptr) {
    return reject(wire::ErrorCode::coordinator_not_available, "the coordinator is being elected: try again");
  }
  const auto address = address_for(request, leader->record);
  if (!address) {
    return reject(wire::ErrorCode::coordinator_not_available,
                  "this listener has no advertised address for the coordinator's node; add it to advertise "
                  "in kafka.listeners");
  }
  Coordinator answer;
  answer.node_id = to_wire(leader->record.node);
  answer.host = address->host;
  answer.port = address->port;
  return answer;
}

Coordinator reject(wire::ErrorCode code, std::string_view message) {
  Coordinator answer;
  answer.node_id = answer.port = -1;
  answer.error_code = code;
  answer.error_message = message;
  return answer;
}

}  // namespace
}  // namespace esc::broker
