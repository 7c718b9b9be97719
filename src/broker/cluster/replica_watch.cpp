#include "replica_watch.h"

#include <algorithm>

#include "../core/every_core.h"
#include "esc/raft/core.h"

namespace esc::broker {
namespace {

constexpr Nanos kInSyncBehindMax = 10 * kSecond;

}  // namespace

bool ReplicaWatch::do_work(Nanos now) {
  if (now < next_) return false;
  next_ = now + kInterval;
  bool changed = false;
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    Watched& watched = groups_[group->id().value()];
    measure(*group, watched, now);
    if (look(*group, watched, now)) changed = true;
  }
  return changed;
}

void ReplicaWatch::measure(const replica::RaftGroup& group, Watched& watched, Nanos now) const {
  const raft::Core& core = group.core();
  watched.disk.look(core.durable_index(), core.last_index());
  const NodeId self = context_.options().node;
  const auto lag_of = [&](NodeId node) -> FollowerLag& {
    return watched.lags.try_emplace(node, now).first->second;
  };
  if (group.leading() || group.caught_up()) lag_of(self).look(core.last_index(), core.last_index(), now);
  if (!group.leading()) {
    lag_of(self);
    std::erase_if(watched.lags, [self](const auto& lag) { return lag.first != self; });
    return;
  }
  std::erase_if(watched.lags, [&](const auto& lag) {
    return lag.first != self &&
           std::ranges::find(core.peers(), lag.first, &raft::Progress::node) == core.peers().end();
  });
  for (const raft::Progress& peer : core.peers()) {
    FollowerLag& lag = lag_of(peer.node);
    if (peer.heard_lately(now) && peer.state != raft::ProgressState::regressed)
      lag.look(peer.match, core.last_index(), now);
  }
}

std::optional<Nanos> ReplicaWatch::behind(RaftGroupId group, NodeId member, Nanos now) const {
  const auto& lags = groups_[group.value()].lags;
  const auto found = lags.find(member);
  return found == lags.end() ? std::nullopt : std::optional(found->second.behind(now));
}

bool ReplicaWatch::look(const replica::RaftGroup& group, Watched& watched, Nanos now) {
  seen_.clear();
  if (group.leading()) {
    seen_.push_back(context_.options().node);
    for (const raft::Progress& peer : group.core().peers()) {
      if (group.core().configuration().is_voter(peer.node) && peer.in_sync(now) &&
          behind(group.id(), peer.node, now) <= kInSyncBehindMax)
        seen_.push_back(peer.node);
    }
    std::ranges::sort(seen_);
  }
  if (seen_ == watched.told) return false;
  watched.told = seen_;
  notify_every_core(context_.router(), [id = group.id(), nodes = seen_](CoreContext& target) {
    target.router().group_table().set_in_sync(id, nodes);
  });
  return true;
}

void ReplicaWatch::forget(RaftGroupId group) {
  groups_[group.value()] = {};
  notify_every_core(context_.router(),
                    [group](CoreContext& target) { target.router().group_table().set_in_sync(group, {}); });
}

}  // namespace esc::broker
