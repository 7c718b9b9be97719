#include "authorization_watch.h"

#include <utility>

#include "../core/every_core.h"
#include "esc/base/byte_codec.h"
#include "esc/broker/services.h"

namespace esc::broker {
namespace {

// A lease counts from its request, so each attempt is a new call. A later response would be useless.
constexpr peer::RpcMethod kRenewLease{.kind = kServiceLease, .timeout = AuthorizationLease::kLasts};
constexpr std::size_t kLeaseRequestsMax = 256;

}  // namespace

void AuthorizationWatch::do_work() {
  if (group_.leading() && group_.term() != term_) {
    term_ = group_.term();
    given_.begin_term(context_.env().clock.since_boot());
  }
  // Hold a lease in observe mode too, so that clients need not wait when enforcement begins.
  const bool needs_lease =
      context_.is_secured() || context_.options().authorization == catalog::AuthorizationMode::observe;
  if (needs_lease && context_.cluster().level() >= FeatureLevel(3)) ask();
  confirm();
  if (lease_.extend(master_.applied())) {
    notify_every_core(context_.router(), [until = lease_.until()](CoreContext& target) {
      target.set_authorization_known_until(until);
    });
  }
}

void AuthorizationWatch::ask() {
  const Nanos now = context_.env().clock.since_boot();
  if (!lease_.is_due(now)) return;
  const auto done = [this, now](std::optional<peer::RpcResponse> response) {
    if (response) on_response(now, response->payload);
  };
  if (rpc_.call_once({.group = group_.id()}, kRenewLease, {}, done)) lease_.asked(now);
}

void AuthorizationWatch::on_response(Nanos asked_at, ByteView payload) {
  ByteReader reader(payload);
  const Index newest(reader.number<std::uint64_t>());
  if (!reader.at_end()) return;
  const bool is_injected = context_.options().injected_bug == InjectedBug::lease_from_response;
  lease_.granted(is_injected ? context_.env().clock.since_boot() : asked_at, newest);
}

// --- at the leader ---------------------------------------------------------------------------------

void AuthorizationWatch::on_request(const peer::RpcCaller& caller) {
  if (!group_.leading() || arrived_.size() >= kLeaseRequestsMax) return;
  given_.asked_by(caller.address.node, context_.env().clock.since_boot());
  arrived_.push_back(caller);
}

// Runs one leadership confirmation at a time. Requests that arrive during it must wait for the next one.
void AuthorizationWatch::confirm() {
  if (confirming_ || arrived_.empty()) return;
  confirming_ = true;
  confirming_for_ = std::exchange(arrived_, {});
  led_.context = this;
  led_.done = [](replica::CommitWaiter& waiter, Errc code) {
    static_cast<AuthorizationWatch*>(waiter.context)->confirmed(code == Errc::ok);
  };
  group_.confirm_leadership(led_);
}

void AuthorizationWatch::confirmed(bool leads) {
  confirming_ = false;
  const std::vector<peer::RpcCaller> callers = std::exchange(confirming_for_, {});
  if (!leads) return;  // the nodes will ask the new leader
  std::vector<std::byte> response;
  ByteWriter(response).number(master_.applied().value());
  for (const peer::RpcCaller& caller : callers) rpc_.respond(caller, response);
}

}  // namespace esc::broker
