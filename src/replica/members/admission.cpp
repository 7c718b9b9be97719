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
  if (dismiss(now) || remove_unplaced(now)) return 1;
  for (const peer::PeerAddress& peer : group_.context.options.peers) {
    if (peer.node != group_.context.options.node && peers_->is_placed(peer.node) && evaluate(peer.node, now))
      return 1;
  }
  return 0;
}

bool Admission::awaits_placement() const {
  const Term term = group_.log.core().term();
  return group_.leading && unconfirmed_term_ == term && confirmed_term_ != term;
}

bool Admission::may_change_members() {
  const Term term = group_.log.core().term();
  if (confirmed_term_.value_or(term) == term ||
      group_.context.is_injected(InjectedBug::new_leader_does_not_ask))
    return true;
  unconfirmed_term_ = term;
  return false;
}

bool Admission::dismiss(Nanos now) {
  if (!peers_->nodes().stays(group_.context.options.node))
    return yield_leadership("this node is being decommissioned", now);
  for (const raft::MemberIncarnation& member : group_.log.core().configuration().incarnations) {
    if (!peers_->nodes().stays(member.node))
      return remove(member.node, "the node is being decommissioned", now);
  }
  return false;
}

bool Admission::remove_unplaced(Nanos now) {
  constexpr std::string_view kMoved = "the Raft group is moving to other nodes";
  const Placement& placement = peers_->placement();
  const raft::Configuration& members = group_.log.core().configuration();
  bool replacement_ready = false;
  for (const NodeId learner : members.learners) {
    if (!placement.includes(learner)) return remove(learner, kMoved, now);
    replacement_ready = replacement_ready || (caught_up(learner) && responds(learner, now));
  }
  // A voter that is down goes first, and the leader goes last.
  const NodeId self = group_.context.options.node;
  NodeId next;
  for (const NodeId voter : members.voters) {
    if (!placement.includes(voter) && (next == NodeId(0) || next == self || !responds(voter, now)))
      next = voter;
  }
  if (next == NodeId(0)) return false;
  // Promoting first would make the majority larger while that voter cannot be part of it, or would exceed the
  // limit on voters.
  const bool before_promotion = replacement_ready && (!responds(next, now) || members.voters.full());
  if (members.voters.size() + (before_promotion ? 1 : 0) <= placement.nodes.size() &&
      !group_.context.is_injected(InjectedBug::voter_removed_first))
    return false;
  // A live copy stays while a placed voter is down.
  const auto is_down = [&](NodeId voter) { return placement.includes(voter) && !responds(voter, now); };
  if (responds(next, now) && std::ranges::any_of(members.voters, is_down)) return false;
  if (next != self) return remove(next, kMoved, now);
  return may_change_members() && yield_leadership(kMoved, now);
}

bool Admission::remove(NodeId node, std::string_view cause, Nanos now) {
  if (group_.log.core().configuration().is_voter(node) && !majority_without(node, now)) {
    group_.context.logger.log_limited(
        wait_limiter_, obs::LogLevel::warn, "member_waits",
        {{"group", group_.context.options.id},
         {"node", node},
         {"cause", "the node cannot be removed until a majority of the other voters responds"},
         {"fix", "start the other nodes"}});
    return false;
  }
  return propose({raft::ChangeKind::remove, node, {}}, cause, "the node is no longer a member");
}

bool Admission::yield_leadership(std::string_view why, Nanos now) {
  if (now < yield_leadership_at_) return false;
  yield_leadership_at_ = now + kHandOverAgainAfter;
  group_.context.logger.info("leadership_offered",
                             {{"group", group_.context.options.id}, {"to", NodeId(0)}, {"why", why}});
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
                   "the node is to have a replica but is not yet a member of this Raft group",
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
  // The repair of a member does not depend on Raft group 0.
  const bool repairs = change.kind == raft::ChangeKind::replace || change.kind == raft::ChangeKind::promote;
  if (!repairs && !may_change_members()) return false;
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
  std::size_t remaining = 0;
  std::size_t alive = 0;
  for (const NodeId voter : group_.log.core().configuration().voters) {
    if (voter == node) continue;
    ++remaining;
    if (responds(voter, now)) ++alive;
  }
  return alive >= remaining / 2 + 1;
}

bool Admission::responds(NodeId member, Nanos now) const {
  const raft::Core& core = group_.log.core();
  const auto peer = std::ranges::find(core.peers(), member, &raft::Progress::node);
  return member == group_.context.options.node ||
         (peer != core.peers().end() && peer->state != raft::ProgressState::regressed &&
          peers_->incarnation(member) == peer->incarnation &&
          peer->responsive(now, group_.context.options.timeouts.heartbeat_interval));
}

// Returns true if the learner has durably stored all entries up to the latest membership change.
bool Admission::caught_up(NodeId node) const {
  if (group_.context.is_injected(InjectedBug::learner_promoted_early)) return true;
  const raft::Core& core = group_.log.core();
  const auto peer = std::ranges::find(core.peers(), node, &raft::Progress::node);
  return peer != core.peers().end() && peer->state == raft::ProgressState::replicate &&
         peer->match >= core.configurations().current_index();
}

}  // namespace esc::replica
