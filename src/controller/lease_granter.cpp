#include "lease_granter.h"

#include <utility>

#include "esc/base/byte_codec.h"
#include "esc/peer/services.h"

namespace esc::controller {
namespace {

constexpr std::size_t kLeaseRequestsMax = 256;

}  // namespace

void LeaseGranter::do_work() {
  if (group_.leading() && group_.term() != term_) {
    term_ = group_.term();
    given_.begin_term(host_.env.clock.since_boot());
  }
  confirm();
}

void LeaseGranter::on_request(const peer::RpcCaller& caller) {
  if (!group_.leading() || arrived_.size() >= kLeaseRequestsMax) return;
  if (caller.service.kind == peer::kServiceLease)
    given_.asked_by(caller.address.node, host_.env.clock.since_boot());
  arrived_.push_back(caller);
}

// Runs one leadership confirmation at a time. Requests that arrive during it must wait for the next one.
void LeaseGranter::confirm() {
  if (confirming_ || arrived_.empty()) return;
  confirming_ = true;
  confirming_for_ = std::exchange(arrived_, {});
  led_.context = this;
  led_.done = [](replica::CommitWaiter& waiter, Errc code) {
    static_cast<LeaseGranter*>(waiter.context)->confirmed(code == Errc::ok);
  };
  group_.confirm_leadership(led_);
}

void LeaseGranter::confirmed(bool leads) {
  confirming_ = false;
  const std::vector<peer::RpcCaller> callers = std::exchange(confirming_for_, {});
  if (!leads) return;  // the nodes will ask the new leader
  std::vector<std::byte> response;
  ByteWriter(response).number(master_.applied().value());
  for (const peer::RpcCaller& caller : callers) host_.rpc.respond(caller, response);
}

}  // namespace esc::controller
