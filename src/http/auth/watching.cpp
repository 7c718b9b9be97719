#include "watching.h"

#include "../services.h"
#include "esc/wire/api/describe_nodes.h"

namespace esc::http {

namespace {

constexpr Nanos kWatchRightWithin = 2 * kSecond;

Task<bool> try_to_watch(Call& call) {
  const SiteOptions& options = call.services.options;
  if (!options.needs_login()) co_return true;
  const wire::DescribeNodesRequest request;
  auto lease = co_await call.kafka.connect(options.kafka_address());
  if (lease) {
    const auto reply = co_await (*lease)->call<wire::DescribeNodesResponse>(request, kWatchRightWithin);
    if (reply) call.services.may_watch = reply->message.error_code == wire::ErrorCode::none;
  }
  co_return call.services.may_watch;
}

}  // namespace

Task<bool> may_watch(Call& call) {
  if (!call.services.may_watch) {
    const bool lacks = co_await monitor::may_not_watch(call.kafka, call.services.house.local);
    if (lacks) co_return false;
  }
  const bool may = co_await try_to_watch(call);
  co_return may;
}

Task<Outcome<void>> need_to_watch(Call& call) {
  const bool may = co_await try_to_watch(call);
  if (may) co_return Outcome<void>();
  co_return no_right_to_watch();
}

std::unexpected<Trouble> no_right_to_watch() {
  return refuse(403, 40301,
                "this request requires the Describe permission on the cluster. Grant it with: esctl acl "
                "allow USER describe --cluster");
}

}  // namespace esc::http
