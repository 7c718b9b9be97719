#include "lease_renewer.h"

#include <utility>

#include "../core/every_core.h"
#include "esc/base/byte_codec.h"
#include "esc/peer/services.h"

namespace esc::broker {
namespace {

// A lease counts from its request, so each attempt is a new call. A later response would be useless.
constexpr peer::RpcMethod kRenewLease{.kind = peer::kServiceLease,
                                      .timeout = controller::CatalogLease::kLasts};

}  // namespace

void LeaseRenewer::do_work(Index sent, NodeId leader) {
  // Hold a lease in observe mode too, so that clients need not wait when enforcement begins.
  const bool needs_lease = context_.options().nodes.size() > 1 || context_.is_secured() ||
                           context_.options().authorization == settings::AuthorizationMode::observe;
  if (needs_lease && leader != NodeId(0)) ask();
  if (lease_.extend(sent)) {
    notify_every_core(context_.router(),
                      [until = lease_.until()](CoreContext& target) { target.set_lease_until(until); });
  }
}

void LeaseRenewer::ask() {
  const Nanos now = context_.env().clock.since_boot();
  if (!lease_.is_due(now)) return;
  if (context_.options().controller_bug == controller::InjectedBug::lease_unconfirmed)
    lease_.granted(now, context_.cluster().catalog().applied());
  const auto done = [this, now](std::optional<peer::RpcResponse> response) {
    if (response) on_response(now, response->payload);
  };
  if (rpc_.call_once({.group = catalog::kCatalogGroup}, kRenewLease, {}, done)) lease_.asked(now);
}

void LeaseRenewer::on_response(Nanos asked_at, ByteView payload) {
  ByteReader reader(payload);
  const Index newest(reader.number<std::uint64_t>());
  if (!reader.at_end()) return;
  const auto bug = context_.options().injected_bug;
  lease_.granted(bug == InjectedBug::lease_from_response ? context_.env().clock.since_boot() : asked_at,
                 bug == InjectedBug::lease_before_catalog ? Index(0) : newest);
}

}  // namespace esc::broker
