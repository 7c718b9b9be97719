// Membership in a consumer group, with the protocol of KIP-848. The coordinator assigns the partitions, also
// to the members that use the classic protocol.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "esc/wire/api/consumer_group_heartbeat.h"
#include "session.h"

namespace esc::esctl {

class GroupMembership {
 public:
  GroupMembership(Session& session, std::string group, std::vector<std::string> topics);

  // The first heartbeat joins the consumer group.
  [[nodiscard]] Status heartbeat_if_due();
  // Returns the partitions that the member may read and commit.
  [[nodiscard]] const PartitionSet& owned() const { return owned_; }
  // If the assignment has changed, the caller stops reading, commits, and then calls accept_assignment().
  [[nodiscard]] bool assignment_changed() const { return fenced_ || assigned_ != owned_; }
  void accept_assignment();
  // Returns false during a rebalance, in which the member may receive more partitions.
  [[nodiscard]] Result<bool> is_stable();

  // Omits the partitions that have no committed offset.
  [[nodiscard]] Result<PartitionOffsets> committed(const PartitionSet& partitions);
  // Commits the offsets of owned partitions. If it fails, the next call includes them.
  [[nodiscard]] Status commit(const PartitionOffsets& offsets);
  void leave();

 private:
  [[nodiscard]] Status heartbeat();
  [[nodiscard]] Status take_assignment(const wire::HeartbeatAssignment& assignment);
  void fence();

  Session& session_;
  std::string group_;
  std::vector<std::string> topics_;
  std::string id_;
  std::int32_t epoch_ = 0;  // 0 until the member has joined
  bool fenced_ = false;     // the coordinator has removed the member, and the caller has not reacted yet
  Deadline heartbeat_due_;
  std::map<std::string, wire::Uuid> topic_ids_;
  PartitionSet assigned_;
  PartitionSet owned_;
  PartitionOffsets uncommitted_;
};

}  // namespace esc::esctl
