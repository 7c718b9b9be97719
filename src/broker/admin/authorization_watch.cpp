#include "authorization_watch.h"

#include <utility>

#include "../core/every_core.h"
#include "esc/base/byte_codec.h"
#include "esc/broker/services.h"

namespace esc::broker {
namespace {

constexpr std::uint64_t kTagsStream = 0x6c656173;
constexpr std::size_t kLeaseRequestsMax = 256;

}  // namespace

AuthorizationWatch::AuthorizationWatch(CoreContext& context, const replica::Catalog& master)
    : context_(context), master_(master), lease_(context.env().prng.fork(kTagsStream).next()) {}

std::uint32_t AuthorizationWatch::do_work() {
  replica::RaftGroup& group = *context_.group(RaftGroupId(0));
  if (group.leading() && group.term() != term_) {
    term_ = group.term();
    given_.begin_term(context_.env().clock.since_boot());
  }
  // Hold a lease in observe mode too, so that clients need not wait when enforcement begins.
  const bool needs_lease =
      context_.is_secured() || context_.options().authorization == AuthorizationMode::observe;
  if (needs_lease && context_.cluster().level() >= FeatureLevel(3)) ask(group);
  confirm(group);
  if (lease_.extend(master_.applied())) {
    notify_every_core(context_.router(), [until = lease_.until()](CoreContext& target) {
      target.set_authorization_known_until(until);
    });
  }
  return send_responses(group);
}

void AuthorizationWatch::ask(replica::RaftGroup& group) {
  const Nanos now = context_.env().clock.since_boot();
  const NodeId leader = group.leader();
  if (!lease_.is_due(now) || leader == NodeId(0)) return;
  if (leader == context_.options().node) {
    if (!group.leading() || arrived_.size() >= kLeaseRequestsMax) return;
    arrived_.push_back({.from = leader, .tag = lease_.next_tag(), .newest = {}});
  } else if (!group.send_service(leader, {.kind = kServiceLease, .tag = lease_.next_tag()}, {})) {
    return;
  }
  lease_.asked(now);
}

// Runs one leadership confirmation at a time. Requests that arrive during it must wait for the next one.
void AuthorizationWatch::confirm(replica::RaftGroup& group) {
  if (confirming_ || arrived_.empty()) return;
  confirming_ = true;
  confirming_for_ = std::exchange(arrived_, {});
  led_.context = this;
  led_.done = [](replica::CommitWaiter& waiter, Errc code) {
    static_cast<AuthorizationWatch*>(waiter.context)->confirmed(code == Errc::ok);
  };
  group.confirm_leadership(led_);
}

void AuthorizationWatch::confirmed(bool leads) {
  confirming_ = false;
  for (LeaseRequest& lease_request : std::exchange(confirming_for_, {})) {
    if (!leads) continue;  // the node will retry with the new leader
    lease_request.newest = master_.applied();
    if (lease_request.from == context_.options().node) {
      lease_.answered(lease_request.tag, lease_request.newest);
    } else {
      responses_.push_back(lease_request);
    }
  }
}

std::uint32_t AuthorizationWatch::send_responses(replica::RaftGroup& group) {
  const std::size_t sent = std::erase_if(responses_, [&](const LeaseRequest& lease_request) {
    if (!group.linked(lease_request.from)) return true;
    std::vector<std::byte> payload;
    ByteWriter writer(payload);
    writer.number(lease_request.newest.value());
    return group.send_service(lease_request.from, {.kind = kServiceLeaseGiven, .tag = lease_request.tag},
                              payload);
  });
  return static_cast<std::uint32_t>(sent);
}

void AuthorizationWatch::on_service(NodeId from, peer::Service service, ByteView payload) {
  const Nanos now = context_.env().clock.since_boot();
  if (service.kind == kServiceLease) {
    if (!context_.group(RaftGroupId(0))->leading() || arrived_.size() >= kLeaseRequestsMax) return;
    given_.asked_by(from, now);
    arrived_.push_back({.from = from, .tag = service.tag, .newest = {}});
    return;
  }
  ByteReader reader(payload);
  const Index newest(reader.number<std::uint64_t>());
  if (!reader.at_end()) return;
  const bool is_injected = context_.options().injected_bug == InjectedBug::lease_from_response;
  lease_.answered(service.tag, newest, is_injected ? std::optional(now) : std::nullopt);
}

}  // namespace esc::broker
