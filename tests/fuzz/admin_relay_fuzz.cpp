// Arbitrary bytes as what nodes tell each other about changes of topics: orders for the leader of group 0,
// and their outcomes. Decoding reads nothing outside; orders that are accepted arrive the same when they are
// passed on again; outcomes settle all orders or none, but for those that another leader has to be asked for.
//
// Input: a u16 length (little-endian), so many bytes of orders, and the rest: outcomes.
#include <algorithm>
#include <cstdlib>

#include "../../src/broker/admin/admin_relay.h"
#include "../../src/controller/forwarded_batches.h"
#include "peer/rpc_world.h"

namespace esc::broker {
namespace {

void require(bool condition) {
  if (!condition) std::abort();
}

struct Node : peer::test::RpcNode {
  bool replied = false;
  AdminRelay relay{rpc,
                   {.links_to = [](NodeId) { return LinkSet{.node_link = true}; },
                    .apply_change = [](AdminCall&) {},
                    .reply = [this](AdminCall&) { replied = true; }}};

  controller::ForwardedBatches forwarded{rpc};
  AdminCall call;

  void ask(const controller::AdminBatch& batch) {
    call.admin_requests = batch.admin_requests;
    call.validate_only = batch.validate_only;
    relay.take(call, 0);
    turn();
  }
  void turn() {
    relay.do_work({.now = 1, .leader = NodeId(2), .leading = false, .shutting_down = false, .known = kAll});
  }
  static constexpr Index kAll{UINT64_MAX};
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ByteView rest(reinterpret_cast<const std::byte*>(data), size);
  if (rest.size() < 2) return 0;
  const std::size_t bytes = std::min<std::size_t>(load_le<std::uint16_t>(rest.data()), rest.size() - 2);
  const ByteView admin_requests = rest.subspan(2, bytes);
  const ByteView outcomes = rest.subspan(2 + bytes);
  Node leader;
  const auto* const batch = leader.forwarded.accept({}, admin_requests);
  if (batch == nullptr) return 0;
  Node asker;
  asker.ask(*batch);
  const AdminCall* const call = &asker.call;
  const std::vector<std::byte> first = asker.sent.at(0).payload;
  const auto* const again = leader.forwarded.accept({}, first);
  require(again != nullptr && again->admin_requests.size() == call->admin_requests.size());
  Node other;
  other.ask(*again);
  require(other.sent.at(0).payload == first);
  asker.respond_to(asker.sent.at(0), outcomes);
  // A request that got NOT_CONTROLLER stays open for the next leader. The call ends once all are settled.
  const bool all = std::ranges::all_of(call->admin_requests, &catalog::CatalogRequest::settled);
  asker.turn();
  require(!all || asker.replied);
  return 0;
}

}  // namespace esc::broker
