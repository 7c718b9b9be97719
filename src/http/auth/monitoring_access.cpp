#include "monitoring_access.h"

#include "../services.h"
#include "esc/wire/api/describe_nodes.h"

namespace esc::http {

namespace {

constexpr Nanos kMonitoringCheckTimeout = 2 * kSecond;

Task<bool> try_to_watch(Call& call) {
  const SiteOptions& options = call.services.options;
  if (!options.requires_authentication()) co_return true;
  const wire::DescribeNodesRequest request;
  auto lease = co_await call.kafka.connect(options.kafka_address());
  if (lease) {
    const auto reply = co_await (*lease)->call<wire::DescribeNodesResponse>(request, kMonitoringCheckTimeout);
    if (reply) call.services.may_watch = reply->message.error_code == wire::ErrorCode::none;
  }
  co_return call.services.may_watch;
}

}  // namespace

Task<bool> may_watch(Call& call) {
  if (!call.services.may_watch) {
    const bool lacks = co_await monitor::may_not_watch(call.kafka, call.services.shared_services.local);
    if (lacks) co_return false;
  }
  const bool may = co_await try_to_watch(call);
  co_return may;
}

Task<Outcome<void>> require_monitoring_access(Call& call) {
  const bool may = co_await try_to_watch(call);
  if (may) co_return Outcome<void>();
  co_return monitoring_denied();
}

Task<Outcome<Json>> require_state(Call& call) {
  Json state = co_await call.services.state.newest();
  if (state.contains("hidden")) co_return monitoring_denied();
  if (state["nodes"].empty())
    co_return reject(503, 50302, "the list of nodes is not available: try again later");
  co_return Outcome<Json>(std::in_place, std::move(state));
}

std::unexpected<ApiError> monitoring_denied() {
  return reject(403, 40301,
                "this request requires the Describe permission on the cluster. Grant it with: esctl acl "
                "allow USER describe --cluster");
}

}  // namespace esc::http
