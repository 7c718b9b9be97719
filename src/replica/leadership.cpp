#include "leadership.h"

#include <algorithm>
#include <utility>

#include "members/placement_rules.h"
#include "raft_group_parts.h"

namespace esc::replica {
namespace {

constexpr Nanos kHandoverMax = 2 * kSecond;
// How long an unfit node waits for another node to be elected before it stands itself.
constexpr Nanos kFullLeadsAfter = kSecond;
// The maximum lag of the preferred node at a leadership transfer.
constexpr std::uint64_t kEntriesBehindMax = 1024;
// A preferred node that loses the leadership within this time may be unable to serve a snapshot.
constexpr Nanos kReturnedWithin = 15 * kSecond;

}  // namespace

void Leadership::change(const raft::LeadershipChange& change) {
  RaftGroupContext& context = parts_.context;
  if (parts_.peers != nullptr) parts_.peers->vacate_ring();
  // Even a leader with an uncommitted no-op has an open frame and queued sends to discard.
  if (change.stepped_down || (parts_.leading && !change.is_leader)) lose();
  if (change.is_leader) {
    noop_term_ = change.term;
    noop_index_ = change.noop_index;
    balance_at_ = 0;
    returned_ = balanced_at_ != 0 && context.now - balanced_at_ < kReturnedWithin;
    if (context.is_injected(InjectedBug::leads_before_noop)) parts_.set_leading(true);
  }
  const RaftGroupId group = context.options.id;
  context.logger.info("group_leader", {{"group", group}, {"term", change.term}, {"leader", change.leader}});
  context.listener.on_leader_changed(group, change.leader, change.term);
}

void Leadership::committed(Index index) {
  if (noop_index_ == Index(0) || index < noop_index_ || parts_.context.level < serving_level() ||
      !parts_.catalog.may_lead() || is_outdated())
    return;
  noop_index_ = Index(0);
  parts_.set_leading(true);
  parts_.participant.begin_leadership();
  const RaftGroupContext& context = parts_.context;
  const RaftGroupId group = context.options.id;
  context.logger.info("group_leading", {{"group", group}, {"term", noop_term_}, {"commit", index}});
  context.listener.on_leading(group, noop_term_);
}

FeatureLevel Leadership::serving_level() const {
  return std::min(kFeatureLevelMin, parts_.context.options.level_max);
}

// The earlier entries must be applied first, because one of them may raise the level.
void Leadership::raise_old_level() {
  if (noop_index_ != Index(0) && parts_.commit >= noop_index_) parts_.proposals.raise_level(serving_level());
}

void Leadership::lose() {
  const RaftGroupContext& context = parts_.context;
  parts_.set_leading(false);
  noop_index_ = Index(0);
  parts_.proposals.lose_leadership();
  parts_.derived_state.lose_leadership();
  parts_.participant.lose_leadership();
  parts_.splitter.lose_leadership();
  // Only a leader assigns offsets to uncommitted batches.
  if (!context.is_injected(InjectedBug::offsets_kept_at_step_down))
    parts_.tail_cache.take_back(std::max(parts_.applier.next_serial(), parts_.ring.entry_front()));
  parts_.log.drop_open();
  if (parts_.peers != nullptr) parts_.peers->forget_entries();
  parts_.waiters.fail(context.is_injected(InjectedBug::waiters_done_at_step_down) ? Errc::ok
                                                                                  : Errc::not_leader);
  parts_.expiry.lose_leadership();
  parts_.partitions.notify_waiters(Errc::not_leader);
}

bool Leadership::stays(NodeId node) const {
  return parts_.peers == nullptr || parts_.peers->is_placed(node);
}

bool Leadership::is_outdated() const {
  return parts_.peers != nullptr && predates(parts_.log.core(), parts_.peers->placement().settled) &&
         !parts_.context.is_injected(InjectedBug::outdated_replica_leads);
}

void Leadership::set_preferred(NodeId node) {
  if (node == preferred_) return;
  preferred_ = node;
  hurry();
}

// By default, Raft group g prefers voter g mod n, which spreads the leaders over the nodes. During a move,
// the leader stays until the preferred node is a voter.
NodeId Leadership::preferred() const {
  const raft::Configuration& members = parts_.log.core().configuration();
  const bool chosen = members.is_voter(preferred_) && stays(preferred_);
  const bool moving = parts_.peers != nullptr && parts_.peers->placement().moving();
  if (chosen || moving || members.voters.empty()) return preferred_;
  return members.voters[parts_.context.options.id.value() % members.voters.size()];
}

void Leadership::balance(Nanos now) {
  const RaftGroupOptions& options = parts_.context.options;
  hurried_ = hurried_ && parts_.leading;
  const bool due = options.rebalance_after != 0 || hurried_;
  if (!parts_.leading || parts_.context.shutting_down || !due || handing_over()) return;
  const raft::Core& core = parts_.log.core();
  const NodeId wanted = preferred();
  const auto& peers = core.peers();
  const auto found = std::find_if(peers.begin(), peers.end(), [&](const raft::Progress& peer) {
    return peer.node == wanted && peer.state == raft::ProgressState::replicate;
  });
  const bool fit = wanted != options.node && stays(wanted) && core.configuration().is_voter(wanted) &&
                   found != peers.end() && parts_.catalog.lease_of(wanted) != LeaseState::lost &&
                   core.last_index() - found->match <= kEntriesBehindMax + found->inflight.count();
  // A node whose disk hangs still receives entries, but it cannot win the election that a handover starts.
  const bool stalled = fit && balance_at_ != 0 && now >= balance_at_ && found->match < balance_index_;
  // A damaged node returns the leadership during a snapshot fetch, and each transfer interrupts the fetch.
  const bool would_return = returned_ && !hurried_ && parts_.follower_fetches();
  if (!fit || stalled || would_return) {
    balance_at_ = 0;
    hurried_ = hurried_ && wanted != options.node;
  } else if (balance_at_ == 0 && !hurried_) {
    // Stagger the transfers of different Raft groups.
    balance_at_ =
        now + std::max(options.rebalance_after, balance_pause_) + options.id.value() % 8 * (kSecond / 4);
    balance_index_ = core.commit_index();
  } else if (hurried_ ? now - found->last_contact < options.timeouts.election_timeout_min
                      : now >= balance_at_) {
    balance_at_ = 0;
    balanced_at_ = now;
    hurried_ = false;
    parts_.context.logger.info("leadership_offered",
                               {{"group", options.id}, {"to", wanted}, {"why", "balance"}});
    parts_.log.transfer_leadership(wanted);
  }
}

void Leadership::transfer_ended(bool done) {
  if (std::exchange(yielding_, false) && !done) return;  // the other node may only lack its catalog too
  // A transfer blocks proposals, so back off after a failed one.
  constexpr Nanos kPauseMax = 300 * kSecond;
  const Nanos longer = 2 * std::max(parts_.context.options.rebalance_after, balance_pause_);
  balance_pause_ = done ? 0 : std::min(kPauseMax, longer);
}

void Leadership::evaluate_fitness(Nanos now) {
  const RaftGroupContext& context = parts_.context;
  const bool split_is_stuck = context.splitting && parts_.checkpointer.disk_full();
  const bool full = parts_.segments.disk_full() || parts_.log.disk_is_short() || split_is_stuck;
  const bool leads = parts_.leading || (split_is_stuck && parts_.log.core().is_leader());
  const bool needed = now - parts_.peers->leader_heard_at() >= kFullLeadsAfter;
  // A node being decommissioned stays electable, because it may be the only one with all entries. It
  // transfers leadership immediately.
  parts_.log.set_electable(((!full && parts_.catalog.may_lead()) || needed) &&
                           parts_.membership->matches_configuration() && !parts_.snapshots.fetching() &&
                           parts_.log.has_room_to_lead() && !is_outdated());
  yield_without_catalog(now);
  if (!full) {
    full_since_ = 0;
  } else if (full_since_ == 0) {
    full_since_ = now;
  } else if (leads && !handing_over() && now - full_since_ >= context.options.timeouts.disk_stall) {
    full_since_ = now;  // retry after the same delay if the transfer fails
    if (parts_.log.transfer_leadership(NodeId(0))) {
      context.logger.warn("leadership_offered", {{"group", context.options.id},
                                                 {"why", "the disk is full"},
                                                 {"fix", "free disk space on this node"}});
    }
  }
}

// The voters are asked in turn, because only one with a current catalog accepts. A leader that only lacks the
// lease still serves, so it asks only voters that can take over and have one.
void Leadership::yield_without_catalog(Nanos now) {
  constexpr Nanos kYieldAfter = 500 * kMillisecond;
  const raft::Core& core = parts_.log.core();
  const RaftGroupContext& context = parts_.context;
  const bool outdated = !parts_.catalog.may_lead();
  if (!core.is_leader() || handing_over() ||
      (!outdated && (parts_.catalog.lease_of(core.node()) != LeaseState::lost ||
                     context.is_injected(InjectedBug::leads_without_lease)))) {
    yield_at_ = 0;
    return;
  }
  if (yield_at_ == 0) yield_at_ = now + (outdated ? kYieldAfter : std::max(kYieldAfter, balance_pause_));
  if (now < yield_at_ || core.peers().empty()) return;
  yield_at_ = 0;
  const raft::Progress& peer = core.peers()[yields_++ % core.peers().size()];
  const NodeId next = peer.node;
  if (!outdated && (parts_.catalog.lease_of(next) != LeaseState::held || !peer.in_sync(now) || !stays(next)))
    return;
  if (!parts_.log.transfer_leadership(next)) return;
  yielding_ = outdated;
  context.logger.log_limited(yield_limiter_, obs::LogLevel::info, "leadership_offered",
                             {{"group", context.options.id},
                              {"to", next},
                              {"why", outdated ? "this node's cluster metadata is out of date"
                                               : "this node cannot reach the controller"}});
}

void Leadership::begin_handover() {
  if (handing_over()) return;
  handover_deadline_ = parts_.context.now + kHandoverMax;
  if (parts_.context.failed || !parts_.log.core().is_leader()) return;
  // Finish immediately if no member can take over.
  if (!parts_.log.transfer_leadership(NodeId(0))) handover_deadline_ = parts_.context.now;
}

bool Leadership::handed_over() const {
  return parts_.context.failed || !parts_.log.core().is_leader() ||
         (handing_over() && parts_.context.now >= handover_deadline_);
}

}  // namespace esc::replica
