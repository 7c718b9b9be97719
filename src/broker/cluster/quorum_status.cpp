#include "quorum_status.h"

#include "../core/waiting_calls.h"
#include "esc/base/byte_codec.h"
#include "esc/broker/services.h"
#include "esc/raft/core.h"

namespace esc::broker {
namespace {

constexpr Nanos kQuorumTimeout = 2 * kSecond;
constexpr Nanos kQuorumAskAgainAfter = 50 * kMillisecond;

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

// Returns false if the payload is malformed.
bool decode(ByteView payload, QuorumView& view) {
  ByteReader reader(payload);
  view.term = Term(reader.number<std::uint64_t>());
  view.committed = Index(reader.number<std::uint64_t>());
  const std::uint32_t members = reader.count(29);
  for (std::uint32_t i = 0; i < members && !view.members.full(); ++i) {
    QuorumMember member;
    member.node = NodeId(reader.number<std::uint32_t>());
    member.is_voter = reader.number<std::uint8_t>() != 0;
    member.incarnation = raft::Incarnation(reader.number<std::uint64_t>());
    member.received = Index(reader.number<std::uint64_t>());
    member.silent_ms = reader.number<std::int64_t>();
    view.members.push_back(member);
  }
  return reader.at_end();
}

}  // namespace

void QuorumStatus::enqueue(QuorumCall& call) {
  const Nanos now = context_.env().clock.now();
  call.tag = ++last_tag_;
  call.deadline = now + kQuorumTimeout;
  if (advance(call, now)) return context_.router().reply(call);
  waiting_.push_back(call);
}

std::uint32_t QuorumStatus::do_work(Nanos now) {
  return reply_to_finished(context_.router(), waiting_, [&](QuorumCall& call) { return advance(call, now); });
}

// Returns true when the call is finished.
bool QuorumStatus::advance(QuorumCall& call, Nanos now) {
  if (call.view.leader != NodeId(0)) return true;
  replica::RaftGroup& group = *context_.group(RaftGroupId(0));
  if (group.leading()) {
    call.view = look();
    return true;
  }
  if (now >= call.deadline || context_.shutting_down()) return true;
  const NodeId leader = group.leader();
  if (now < call.ask_again_at || leader == NodeId(0) || leader == context_.options().node) return false;
  static_cast<void>(group.send_service(leader, {.kind = kServiceQuorumRequest, .tag = call.tag}, {}));
  call.ask_again_at = now + kQuorumAskAgainAfter;
  return false;
}

QuorumView QuorumStatus::look() const {
  const raft::Core& core = context_.group(RaftGroupId(0))->core();
  const raft::Configuration& members = core.configuration();
  const Nanos now = context_.env().clock.now();
  QuorumView view{.leader = context_.options().node,
                  .term = core.term(),
                  .committed = core.commit_index(),
                  .members = {}};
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
  return view;
}

void QuorumStatus::on_service(NodeId from, peer::Service service, ByteView payload) {
  if (service.kind == kServiceQuorumRequest) {
    replica::RaftGroup& group = *context_.group(RaftGroupId(0));
    if (!group.leading()) return;  // the sender retries with the new leader
    std::vector<std::byte> answer;
    encode(look(), answer);
    static_cast<void>(group.send_service(from, {.kind = kServiceQuorum, .tag = service.tag}, answer));
    return;
  }
  QuorumView view;
  if (!decode(payload, view)) return;
  view.leader = from;
  waiting_.for_each([&](QuorumCall& call) {
    if (call.tag == service.tag) call.view = view;
  });
}

}  // namespace esc::broker
