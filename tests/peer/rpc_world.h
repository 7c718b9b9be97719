// An Rpc on a simulated clock. The test sets the leader, reads the sent messages and delivers the responses.
#pragma once

#include <vector>

#include "esc/peer/rpc.h"
#include "esc/sim/clock.h"

namespace esc::peer::test {

struct RpcNode : RpcTransport {
  struct Sent {
    RpcAddress to;
    Service service;
    std::vector<std::byte> payload;
  };

  explicit RpcNode(CoreId core = CoreId(0), std::uint64_t random = 1) : rpc(*this, clock, core, random) {}

  [[nodiscard]] NodeId leader(RaftGroupId) const override { return known_leader; }
  [[nodiscard]] bool send(RpcAddress to, Service service, ByteView payload) override {
    if (!rejects) sent.push_back({to, service, {payload.begin(), payload.end()}});
    return !rejects;
  }

  void advance(Nanos duration) { clock.run_until(clock.now() + duration); }
  void respond_to(const Sent& request, ByteView payload) {
    const auto kind = static_cast<std::uint16_t>(request.service.kind + 1);
    rpc.on_response({request.to, {kind, request.service.tag}}, payload);
  }

  sim::SimClock clock;
  NodeId known_leader{2};
  bool rejects = false;  // the link is down or full
  std::vector<Sent> sent;
  Rpc rpc;
};

}  // namespace esc::peer::test
