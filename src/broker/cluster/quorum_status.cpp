#include "quorum_status.h"

#include <utility>

#include "esc/base/fields.h"
#include "esc/peer/services.h"
#include "esc/raft/core.h"

namespace esc::broker {
namespace {

constexpr peer::RpcMethod kDescribeQuorum{
    .kind = peer::kServiceQuorumRequest, .timeout = 2 * kSecond, .resend_after = 50 * kMillisecond};

// Returns an empty view if the response is malformed.
QuorumView decode(const peer::RpcResponse& response) {
  ByteReader reader(response.payload);
  auto view = read_fields<QuorumView>(reader);
  view.leader = response.from;
  return reader.at_end() && view.members.size() <= kClusterNodesMax ? view : QuorumView{};
}

QuorumView quorum_of(CoreContext& context, const raft::Core& core, const NodeReports& reports) {
  const raft::Configuration& members = core.configuration();
  const Nanos now = context.env().clock.now();
  QuorumView view{
      .leader = context.options().node, .term = core.term(), .committed = core.commit_index(), .members = {}};
  const auto add = [&](NodeId node, Index received, std::int64_t silent_ms) {
    view.members.push_back({.node = node,
                            .is_voter = members.is_voter(node),
                            .incarnation = members.incarnation_of(node),
                            .received = received,
                            .silent_ms = silent_ms});
  };
  add(view.leader, core.last_index(), 0);
  for (const raft::Progress& peer : core.peers())
    add(peer.node, peer.received, peer.last_contact == 0 ? -1 : (now - peer.last_contact) / kMillisecond);
  // The Raft log also has records, which a node does not need in order to have the newest catalog.
  for (const auto& [node, received] : reports.all()) {
    const Index offered = received.report.catalog_index;
    if (members.contains(node) || offered == Index(0)) continue;
    add(node, offered >= context.cluster().catalog().applied() ? view.committed : offered,
        (now - received.at) / kMillisecond);
  }
  return view;
}

}  // namespace

void request_quorum(peer::Rpc& rpc, std::function<void(const QuorumView&)> done) {
  rpc.call({.group = catalog::kCatalogGroup}, kDescribeQuorum, {},
           [next = std::move(done)](std::optional<peer::RpcResponse> response) {
             next(response ? decode(*response) : QuorumView{});
           });
}

void report_quorum(CoreContext& context, peer::Rpc& rpc, const replica::RaftGroup& group,
                   const NodeReports& reports, const peer::RpcCaller& caller) {
  if (!group.leading()) return;  // the caller resends to the next leader
  rpc.respond(caller, encode_fields(quorum_of(context, group.core(), reports)));
}

}  // namespace esc::broker
