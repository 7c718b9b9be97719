#include "quorum_status.h"

#include <utility>

#include "esc/base/byte_codec.h"
#include "esc/peer/services.h"
#include "esc/raft/core.h"

namespace esc::broker {
namespace {

constexpr peer::RpcMethod kDescribeQuorum{
    .kind = peer::kServiceQuorumRequest, .timeout = 2 * kSecond, .resend_after = 50 * kMillisecond};

// docs/formats/peer.md, "Services between brokers".
void encode(const QuorumView& view, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  writer.number(view.term.value());
  writer.number(view.committed.value());
  writer.number(static_cast<std::uint32_t>(view.members.size()));
  for (const QuorumMember& member : view.members) {
    writer.number(member.node.value());
    writer.number(static_cast<std::uint8_t>(member.is_voter));
    writer.number(member.incarnation.value());
    writer.number(member.received.value());
    writer.number(member.silent_ms);
  }
}

// Returns an empty view if the response is malformed.
QuorumView decode(const peer::RpcResponse& response) {
  ByteReader reader(response.payload);
  QuorumView view;
  view.leader = response.from;
  view.term = Term(reader.number<std::uint64_t>());
  view.committed = Index(reader.number<std::uint64_t>());
  const std::uint32_t members = reader.count(29);
  for (std::uint32_t i = 0; i < members && i < kClusterNodesMax; ++i) {
    QuorumMember member;
    member.node = NodeId(reader.number<std::uint32_t>());
    member.is_voter = reader.number<std::uint8_t>() != 0;
    member.incarnation = raft::Incarnation(reader.number<std::uint64_t>());
    member.received = Index(reader.number<std::uint64_t>());
    member.silent_ms = reader.number<std::int64_t>();
    view.members.push_back(member);
  }
  return reader.at_end() ? view : QuorumView{};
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
  std::vector<std::byte> response;
  encode(quorum_of(context, group.core(), reports), response);
  rpc.respond(caller, response);
}

}  // namespace esc::broker
