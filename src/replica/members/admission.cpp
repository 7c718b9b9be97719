#include "admission.h"

#include <algorithm>

#include "../leadership.h"
#include "../raft_group_state.h"
#include "../snapshot/snapshot_messages.h"
#include "membership.h"
#include "peers.h"

namespace esc::replica {
namespace {

constexpr Nanos kCheckEvery = 20 * kMillisecond;
constexpr Nanos kReplaceAgainAfter = kSecond;
constexpr Nanos kHandOverAgainAfter = kSecond;
constexpr Nanos kAskAfter = 300 * kMillisecond;  // time for a departing leader to step down by itself

}  // namespace

std::uint32_t Admission::do_work(Nanos now) {
  if (group_.context.shutting_down || leadership_.handing_over() || now < next_check_) return 0;
  next_check_ = now + kCheckEvery;
  if (!group_.leading) return ask_to_lead(now);
  ask_at_ = 0;
  if (group_.context.is_injected(InjectedBug::blank_disk_is_member)) return 0;
  const raft::Core& core = group_.log.core();
  if (core.configurations().current_index() > core.commit_index() || core.configurations().full()) return 0;
  // A new member must not receive entries from before a forced reconfiguration.
  if (core.log().snapshot_index() < membership_->void_before()) return 0;
  if (dismiss(now)) return 1;
  for (const peer::PeerAddress& peer : group_.context.options.peers) {
    if (peer.node != group_.context.options.node && peers_->nodes().stays(peer.node) &&
        evaluate(peer.node, now))
      return 1;
  }
  return 0;
}

bool Admission::dismiss(Nanos now) {
  const NodeId self = group_.context.options.node;
  if (!peers_->nodes().stays(self)) return yield_leadership(now);
  const raft::Configuration& members = group_.log.core().configuration();
  for (const raft::MemberIncarnation& member : members.incarnations) {
    if (peers_->nodes().stays(member.node)) continue;
    if (members.is_voter(member.node) && !majority_without(member.node, now)) {
      group_.context.logger.log_limited(
          wait_limiter_, obs::LogLevel::warn, "member_waits",
          {{"group", group_.context.options.id},
           {"node", member.node},
           {"cause", "the node cannot be decommissioned until a majority of the other voters responds"},
           {"fix", "start the other nodes"}});
      return false;
    }
    return propose({raft::ChangeKind::remove, member.node, {}}, "the node is being decommissioned",
                   "the node is no longer a member");
  }
  return false;
}

bool Admission::yield_leadership(Nanos now) {
  if (now < yield_leadership_at_) return false;
  yield_leadership_at_ = now + kHandOverAgainAfter;
  group_.context.logger.info("leadership_offered", {{"group", group_.context.options.id},
                                                    {"to", NodeId(0)},
                                                    {"why", "this node is being decommissioned"}});
  group_.log.transfer_leadership(NodeId(0));
  return true;
}

std::uint32_t Admission::ask_to_lead(Nanos now) {
  const raft::Core& core = group_.log.core();
  const NodeId leader = core.leader();
  const NodeId self = group_.context.options.node;
  if (leader == NodeId(0) || peers_->nodes().stays(leader) || !peers_->nodes().stays(self) ||
      !core.configuration().is_voter(self)) {
    ask_at_ = 0;
  } else if (ask_at_ == 0) {
    ask_at_ = now + kAskAfter;
  } else if (now >= ask_at_) {
    ask_at_ = now + kHandOverAgainAfter;
    return peers_->queue_service(leader, {kLeadRequest, kLeaderLeaves}, {}) ? 1 : 0;
  }
  return 0;
}

bool Admission::evaluate(NodeId node, Nanos now) {
  const raft::Configuration& members = group_.log.core().configuration();
  const raft::Incarnation seen(peers_->incarnation(node));
  if (seen == raft::Incarnation(0)) return false;
  if (members.incarnation_of(node) != seen && !may_be_taken_in(node)) return false;
  if (!members.contains(node)) {
    return propose({raft::ChangeKind::add_learner, node, seen},
                   "the node belongs to the cluster but not yet to this Raft group",
                   "the node catches up, then becomes a voter");
  }
  if (members.incarnation_of(node) != seen) {
    if (node == replaced_last_ && now - replaced_at_ < kReplaceAgainAfter) return false;
    if (members.is_voter(node) && !majority_without(node, now)) {
      group_.context.logger.log_limited(
          wait_limiter_, obs::LogLevel::warn, "member_waits",
          {{"group", group_.context.options.id},
           {"node", node},
           {"incarnation", seen},
           {"cause",
            "the node has a new data directory and cannot rejoin until a majority of the other voters "
            "responds"},
           {"fix", "start the other nodes; a majority of the voters that have the data is required"}});
      return false;
    }
    replaced_last_ = node;
    replaced_at_ = now;
    return propose({raft::ChangeKind::replace, node, seen},
                   "the node has a new data directory (another incarnation)",
                   "the node becomes a learner, resynchronizes, then becomes a voter again");
  }
  if (!members.is_learner(node) || !caught_up(node)) return false;
  return propose({raft::ChangeKind::promote, node, {}}, "the node has caught up", "the node becomes a voter");
}

// Rejects data from an unrelated history, which would conflict with this Raft log or, worse, appear to match
// it.
bool Admission::may_be_taken_in(NodeId node) {
  if (!membership_->heard(node)) return false;
  if (!membership_->is_foreign(node)) return true;
  group_.context.logger.log_limited(
      wait_limiter_, obs::LogLevel::error, "member_refused",
      {{"group", group_.context.options.id},
       {"node", node},
       {"cause",
        "the node's data has a different Raft membership, so it predates a forced reconfiguration or belongs "
        "to another cluster"},
       {"fix",
        "back up that node's data directory if you may need it; when all other nodes are voters in every "
        "Raft group (esctl node list), start the node with an empty one"}});
  return false;
}

bool Admission::propose(const raft::ConfigurationChange& change, std::string_view cause,
                        std::string_view next) {
  const auto index = group_.log.change_members(change);
  if (!index) return false;
  constexpr std::string_view kNames[] = {"add_learner", "promote", "remove", "replace"};
  group_.context.logger.info("member_change",
                             {{"group", group_.context.options.id},
                              {"change", kNames[static_cast<std::size_t>(change.kind)]},
                              {"node", change.node},
                              {"incarnation", group_.log.core().configuration().incarnation_of(change.node)},
                              {"index", *index},
                              {"cause", cause},
                              {"next", next}});
  return true;
}

// Returns true if a majority of the voters other than `node` is reachable, counting this node.
bool Admission::majority_without(NodeId node, Nanos now) const {
  const raft::Core& core = group_.log.core();
  const raft::Configuration& members = core.configuration();
  std::size_t remaining = 0;
  std::size_t alive = 0;
  for (const NodeId voter : members.voters) {
    if (voter == node) continue;
    ++remaining;
    const auto peer = std::ranges::find(core.peers(), voter, &raft::Progress::node);
    const bool heard = voter == group_.context.options.node ||
                       (peer != core.peers().end() && peer->state != raft::ProgressState::regressed &&
                        peers_->incarnation(voter) == peer->incarnation &&
                        peer->responsive(now, group_.context.options.timeouts.heartbeat_interval));
    if (heard) ++alive;
  }
  return alive >= remaining / 2 + 1;
}

// Returns true if the learner has durably stored all entries up to the latest membership change.
bool Admission::caught_up(NodeId node) const {
  const raft::Core& core = group_.log.core();
  const auto peer = std::ranges::find(core.peers(), node, &raft::Progress::node);
  return peer != core.peers().end() && peer->state == raft::ProgressState::replicate &&
         peer->match >= core.configurations().current_index();
}

}  // namespace esc::replica
