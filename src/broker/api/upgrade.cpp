// Handles Upgrade, an escd extension that reports or raises the cluster's feature level and lists the levels
// that the nodes support.
#include "esc/wire/api/upgrade.h"

#include "../admin/controller_client.h"
#include "../core/access.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

void upgrade_request_done(Broker& broker, const FeatureLevelCall& admin_request);
std::int16_t number(FeatureLevel level);

}  // namespace

void handle_upgrade(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::UpgradeRequest>(request);
  if (asked == nullptr) return;
  const Access access(broker.context(), request);
  const wire::ErrorCode rejection =
      access.check_cluster(asked->finalize ? auth::Operation::alter : auth::Operation::describe);
  if (rejection != wire::ErrorCode::none) {
    wire::UpgradeResponse response;
    response.error_code = rejection;
    response.error_message = kNotAuthorized;
    return broker.request_manager().respond(request, response);
  }
  auto admin_request = std::make_unique<FeatureLevelCall>();
  admin_request->request = &request;
  admin_request->finalize = asked->finalize;
  admin_request->confirmed = asked->confirmed;
  Router& router = broker.context().router();
  router.call<&ControllerClient::request_levels, &upgrade_request_done>(kControllerCore,
                                                                        std::move(admin_request));
}

namespace {

void upgrade_request_done(Broker& broker, const FeatureLevelCall& admin_request) {
  const Nanos now = broker.context().env().clock.now();
  const FeatureLevel level = broker.context().cluster().level();
  std::vector<wire::UpgradeResponse::Node> nodes;
  for (const controller::NodeFeatureLevel& node : admin_request.nodes) {
    const std::int64_t ago = node.level_max == FeatureLevel(0) ? 0 : std::max<Nanos>(0, now - node.seen_at);
    nodes.push_back({to_wire(node.node), number(node.level_max), ago / kMillisecond});
  }
  std::vector<wire::String> brings;
  for (const FeatureLevelChange& news : kFeatureLevelChanges) {
    if (news.since > level) brings.push_back(news.what);
  }
  wire::UpgradeResponse response;
  response.error_code = admin_request.code;
  response.error_message = admin_request.message;
  response.level = number(level);
  response.level_max = number(kFeatureLevelMax);
  response.nodes = nodes;
  response.brings = brings;
  const std::vector<wire::String> differences(admin_request.differences.begin(),
                                              admin_request.differences.end());
  if (Access(broker.context(), *admin_request.request)
          .allows(auth::Operation::describe_configs, auth::ResourceType::cluster, auth::kClusterName))
    response.differences = differences;
  broker.request_manager().respond(*admin_request.request, response);
}

std::int16_t number(FeatureLevel level) {
  return static_cast<std::int16_t>(level.value());
}

}  // namespace
}  // namespace esc::broker
