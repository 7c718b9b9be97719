#include "esc/broker/raft_group_table.h"

namespace esc::broker {

void RaftGroupTable::set_leader(RaftGroupId id, NodeId leader, Term term, Nanos now) {
  Entry& entry = groups_[id.value()];
  entry.local.leader = leader;
  entry.local.term = term;
  entry.is_closed = false;
  entry.choose_leader(now);
}

void RaftGroupTable::close_replica(RaftGroupId id, Nanos now) {
  Entry& entry = groups_[id.value()];
  entry.is_closed = true;
  entry.choose_leader(now);
}

void RaftGroupTable::set_in_sync(RaftGroupId id, const std::vector<NodeId>& nodes) {
  Entry& entry = groups_[id.value()];
  entry.local.in_sync = nodes;
  entry.choose_in_sync();
}

void RaftGroupTable::set_reported(RaftGroupId id, const KnownLeader& reported, Nanos now) {
  Entry& entry = groups_[id.value()];
  entry.reported = reported;
  entry.choose_leader(now);
}

// A replica notices a failed leader before that leader's report expires, so it wins in the same term. It also
// wins while it has a leader, because only Raft can tell whether a higher term belongs to the same history.
void RaftGroupTable::Entry::choose_leader(Nanos now) {
  const bool is_behind = local.term < reported.term ||
                         (local.term == reported.term && reported.omits_this_node) ||
                         (is_closed && reported.leader != NodeId(0));
  const KnownLeader& chosen = local.leader == NodeId(0) && is_behind ? reported : local;
  if (chosen.leader != NodeId(0) && chosen.leader != leader) {
    previous_leader = std::exchange(last_leader, chosen.leader);
    elected_at = now;
  }
  if (chosen.leader == NodeId(0) && leader != NodeId(0)) lost_at = now;
  leader = chosen.leader;
  term = chosen.term;
  choose_in_sync();
}

void RaftGroupTable::Entry::choose_in_sync() {
  const bool from_leader = leader != NodeId(0) && reported.leader == leader && reported.term == term;
  in_sync = from_leader ? reported.in_sync : local.in_sync;
}

}  // namespace esc::broker
