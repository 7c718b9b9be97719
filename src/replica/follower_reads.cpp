#include "follower_reads.h"

#include "raft_group_state.h"
#include "snapshot/snapshots.h"

namespace esc::replica {
namespace {

constexpr Nanos kBehindMax = kSecond;

}  // namespace

void FollowerReads::update(Nanos now) {
  if (!snapshots_.fetching() && group_.caught_up()) {
    caught_up_at_ = now;
  } else if (caught_up_at_ && (snapshots_.fetching() || now - *caught_up_at_ > kBehindMax)) {
    caught_up_at_.reset();
    group_.partitions.notify_waiters(Errc::not_leader);
  }
}

bool FollowerReads::allowed() const {
  if (group_.context.is_injected(InjectedBug::lagging_follower_serves)) return true;
  return caught_up_at_.has_value() && !snapshots_.fetching() && !group_.context.failed &&
         group_.catalog.reached_fence();
}

// A peer that has been sent all committed entries is caught up when they arrive. With a weaker condition, the
// leader and the follower could send a consumer back and forth without serving it.
bool FollowerReads::allowed_at(const raft::Progress& peer) const {
  const RaftGroupContext& context = group_.context;
  const raft::Core& core = group_.log.core();
  return group_.leading && core.configuration().is_voter(peer.node) &&
         peer.state == raft::ProgressState::replicate && peer.next > core.commit_index() &&
         peer.responsive(context.now, context.options.timeouts.heartbeat_interval);
}

}  // namespace esc::replica
