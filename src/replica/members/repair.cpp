#include "repair.h"

#include <algorithm>

#include "../leadership.h"
#include "../raft_group_state.h"
#include "../snapshot/snapshot_messages.h"
#include "../snapshot/snapshots.h"
#include "peers.h"

namespace esc::replica {
namespace {

constexpr Nanos kRepairCheckEvery = 50 * kMillisecond;
constexpr Nanos kTimeout = kSecond;        // delay before the first leadership change
constexpr Nanos kStepEvery = 5 * kSecond;  // interval between leadership requests or transfers

}  // namespace

Repair::Repair(RaftGroupState& group, const Leadership& leadership, const Snapshots& snapshots,
               const std::unique_ptr<Peers>& peers)
    : group_(group), leadership_(leadership), snapshots_(snapshots), peers_(peers), scrub_(group) {}

void Repair::found(std::string_view what) {
  if (wanted() || group_.log.core().configuration().voters.size() < 3) return;
  cause_ = what;
  next_check_ = group_.context.now + kRepairCheckEvery;  // let the failed read respond first
  next_step_ = group_.context.now + kTimeout;
  group_.context.logger.error("group_damage_found",
                              {{"group", group_.context.options.id},
                               {"what", what},
                               {"next",
                                "when all other replicas are connected and up to date, this node quarantines "
                                "its data of the Raft group and resynchronizes"}});
}

std::uint32_t Repair::do_work(Nanos now) {
  if (!wanted()) {
    const bool settled = !snapshots_.fetching() && !group_.context.shutting_down;
    return settled ? scrub_.do_work(now) : 0;
  }
  if (now < next_check_ || group_.context.shutting_down || leadership_.handing_over()) return 0;
  next_check_ = now + kRepairCheckEvery;
  const bool ready = others_linked();
  if (group_.leading && ready && others_follow(now)) {
    group_.context.leave_damaged(cause_);
    return 1;
  }
  if (now < next_step_) return 0;
  next_step_ = now + kStepEvery;
  if (group_.leading) {
    hand_over(now);
  } else if (ready) {
    ask_to_lead(now);
  }
  return 1;
}

// Returns true if the membership is stable and consists of at least three connected voters and no learners.
bool Repair::others_linked() const {
  const raft::Core& core = group_.log.core();
  const raft::Configuration& members = core.configuration();
  if (core.configurations().current_index() > core.commit_index() || members.voters.size() < 3 ||
      !members.learners.empty() || !members.is_voter(group_.context.options.node))
    return false;
  return std::ranges::all_of(members.voters, [&](NodeId voter) {
    return voter == group_.context.options.node ||
           (peers_->up(voter) && peers_->incarnation(voter) == members.incarnation_of(voter));
  });
}

bool Repair::others_follow(Nanos now) const {
  return std::ranges::all_of(group_.log.core().peers(), [&](const raft::Progress& peer) {
    return peer.state == raft::ProgressState::replicate &&
           peer.responsive(now, group_.context.options.timeouts.heartbeat_interval);
  });
}

// Transfers leadership, because a lagging follower may need the data that is damaged here.
void Repair::hand_over(Nanos) {
  group_.context.logger.log_limited(
      wait_limiter_, obs::LogLevel::warn, "group_repair_waits",
      {{"group", group_.context.options.id},
       {"cause", "another node is down or has not caught up, and may still need this node's data"},
       {"damage", std::string_view(cause_)},
       {"fix", "start the other nodes; this node tries to transfer leadership to an up-to-date replica"}});
  group_.log.transfer_leadership(NodeId(0));
}

void Repair::ask_to_lead(Nanos) {
  static_cast<void>(peers_->queue_service(group_.log.core().leader(), {kLeadRequest, kDamagedHere}, {}));
}

void Repair::on_request(NodeId from, std::uint64_t tag) {
  const auto peer = std::ranges::find(group_.log.core().peers(), from, &raft::Progress::node);
  if (!group_.leading || leadership_.handing_over() || peer == group_.log.core().peers().end() ||
      peer->state != raft::ProgressState::replicate)
    return;
  // The damaged node could not serve the snapshot, and would transfer the leadership back.
  if (tag == kDamagedHere && group_.follower_fetches()) return;
  group_.context.logger.info(
      "leadership_offered",
      {{"group", group_.context.options.id},
       {"to", from},
       {"why", tag == kLeaderLeaves
                   ? "the peer reports that this node is being decommissioned"
                   : "the peer has damaged data and must be the leader to quarantine it safely"}});
  group_.log.transfer_leadership(from);
}

}  // namespace esc::replica
