// Handles AlterNodes, an escd extension that adds or decommissions a node.
#include "esc/wire/api/alter_nodes.h"

#include <limits>

#include "../admin/controller_client.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

bool is_port(std::int32_t port);
void node_change_done(Broker& broker, const NodeChangeCall& admin_request);

}  // namespace

void handle_alter_nodes(Broker& broker, Request& request) {
  using Asked = wire::AlterNodesRequest;
  const auto* asked = broker.request_manager().decode<Asked>(request);
  if (asked == nullptr) return;
  const bool known = asked->action == Asked::kAdd || asked->action == Asked::kRemove;
  if (!known || asked->node_id < 1 || !is_port(asked->port) || !is_port(asked->peer_port)) {
    wire::AlterNodesResponse response;
    response.error_code = wire::ErrorCode::invalid_request;
    response.error_message = "the request has an invalid action, node id or port";
    return broker.request_manager().respond(request, response);
  }
  auto admin_request = std::make_unique<NodeChangeCall>();
  admin_request->request = &request;
  admin_request->remove = asked->action == Asked::kRemove;
  admin_request->reduces_replicas = asked->reduces_replicas;
  admin_request->record.node = NodeId(static_cast<std::uint32_t>(asked->node_id));
  admin_request->record.host = asked->host;
  admin_request->record.port = static_cast<std::uint16_t>(asked->port);
  admin_request->record.peer_host = asked->peer_host;
  admin_request->record.peer_port = static_cast<std::uint16_t>(asked->peer_port);
  admin_request->record.rack = asked->rack;
  Router& router = broker.context().router();
  router.call<&ControllerClient::change_nodes, &node_change_done>(kControllerCore, std::move(admin_request));
}

namespace {

bool is_port(std::int32_t port) {
  return port >= 0 && port <= std::numeric_limits<std::uint16_t>::max();
}

void node_change_done(Broker& broker, const NodeChangeCall& admin_request) {
  wire::AlterNodesResponse response;
  response.error_code = admin_request.code;
  response.error_message = admin_request.message;
  broker.request_manager().respond(*admin_request.request, response);
}

}  // namespace
}  // namespace esc::broker
