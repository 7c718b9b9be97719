// How the members of each group of this core are: who is in sync, who is behind, and whether the disk here
// takes what the group has to write. One look, for Metadata, metrics, health pages and `esctl`.
//
// Who is in sync is told to every core when it changes, so that Metadata need not ask around. Where this node
// leads it looks; the leader tells the other members, and there what it told last counts. Of a group without
// a leader nothing is known.
//
// Threading: one core. Memory: a few node ids per group.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "disk_watch.h"
#include "esc/broker/core_context.h"
#include "follower_lag.h"
#include "in_sync_message.h"

namespace esc::broker {

class ReplicaWatch {
 public:
  static constexpr Nanos kInterval = 100 * kMillisecond;
  // To those that have missed it: new links, messages that found no room.
  static constexpr Nanos kReportAgain = 500 * kMillisecond;

  explicit ReplicaWatch(CoreContext& context) : context_(context), groups_(context.options().groups) {}
  void do_work(Nanos now);
  void on_in_sync(RaftGroupId group, NodeId from, std::uint64_t term, ByteView payload) {
    groups_[group.value()].heard.take(from, term, payload);
  }
  // How long ago this member had all that the group had then. Known of the others where this node leads, and
  // everywhere of this node itself.
  [[nodiscard]] std::optional<Nanos> behind(RaftGroupId group, NodeId member, Nanos now) const;
  // The disk has taken nothing of the group's log for a while.
  [[nodiscard]] bool disk_hangs(RaftGroupId group) const { return groups_[group.value()].disk.hangs(); }

 private:
  struct Watched {
    std::vector<NodeId> told;  // in sync, ascending; empty where nothing is known
    ReportedInSync heard;
    Nanos report_again = 0;
    std::map<NodeId, FollowerLag> lags;  // by member
    DiskWatch disk;
  };

  void look(replica::RaftGroup& group, Watched& watched, Nanos now);
  void measure(const replica::RaftGroup& group, Watched& watched, Nanos now) const;
  [[nodiscard]] bool notify_members(replica::RaftGroup& group);

  CoreContext& context_;
  std::vector<Watched> groups_;
  std::vector<NodeId> seen_;        // kept for its memory,
  std::vector<std::byte> payload_;  // likewise
  Nanos next_ = 0;
};

}  // namespace esc::broker
