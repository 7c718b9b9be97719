// The consumer groups that use the KIP-848 protocol. This class handles their requests, sessions and
// commands, and converts groups from and to the classic protocol. ConsumerGroup computes the assignments.
//
// Threading: one core.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "classic_groups.h"
#include "consumer_group.h"
#include "consumer_protocol.h"
#include "esc/wire/api/consumer_group_heartbeat.h"

namespace esc::coord {

class ConsumerGroups {
 public:
  ConsumerGroups(Ledger& ledger, ClassicGroups& classic)
      : ledger_(ledger), options_(ledger.options()), topics_(ledger.topics()), classic_(classic) {}

  // --- Groups and KIP-848 members (consumer_groups.cpp) ---

  // Returns the group, or null unless it is an active KIP-848 group.
  [[nodiscard]] ConsumerGroup* find(std::string_view id) const {
    return group_as<ConsumerGroup>(ledger_.active(id));
  }
  // Activates a stored group and starts the timers of its members. It replaces an active group with the same
  // id.
  ConsumerGroup& restore(std::string_view id, const StoredGroup& stored);
  // Resets the group to the replicated state, after the Raft log has rejected a change.
  void revert(std::string_view id);
  // Destroys the group if it has neither members nor uncommitted proposals.
  void settle(ConsumerGroup& group);
  void consumer_heartbeat(Token token, const wire::ConsumerGroupHeartbeatRequest& request,
                          const JoinContext& context);
  void begin_session(ConsumerGroup& group, LiveConsumer& member);
  // Handles the timeouts that are due. The call may destroy the group.
  void check_deadlines(ConsumerGroup& group);

  // --- Classic members (consumer_classic.cpp) ---

  // Returns false if the group has changed, and perhaps its type too. The caller must then start over.
  [[nodiscard]] bool join(ConsumerGroup& group, const Joining& joining);
  void sync(Token token, ConsumerGroup& group, const wire::SyncGroupRequest& request);
  [[nodiscard]] wire::ErrorCode heartbeat(ConsumerGroup& group, const wire::HeartbeatRequest& request);
  [[nodiscard]] wire::ErrorCode leave(ConsumerGroup& group, const wire::LeaveGroupRequest& request,
                                      std::int16_t version, std::vector<wire::ErrorCode>& codes);
  // Replaces the group with a classic one. This also applies to an empty group, whose next member decides its
  // type.
  void downgrade(ConsumerGroup& group);

 private:
  // consumer_groups.cpp
  // Returns the group. For a joining member, creates the group or converts a classic one if needed.
  [[nodiscard]] std::expected<ConsumerGroup*, Rejection> open(std::string_view id, bool joins);
  [[nodiscard]] Rejection check_heartbeat(const wire::ConsumerGroupHeartbeatRequest& request,
                                          std::int16_t version) const;
  // Finds or adds the joining member. If that member replaces a static member, the id of the replaced member
  // is appended to `gone`.
  [[nodiscard]] std::expected<LiveConsumer*, Rejection> admit(ConsumerGroup& group, std::string_view id,
                                                              std::optional<std::string_view> instance,
                                                              bool classic, std::vector<std::string>& gone);
  void leave(Token token, ConsumerGroup& group, const wire::ConsumerGroupHeartbeatRequest& request);
  void follow_topics(ConsumerGroup& group);
  // The call may convert or destroy the group.
  void remove_members(ConsumerGroup& group, const std::vector<std::string>& gone);
  void store(const ConsumerGroup& group, const std::vector<const ConsumerMember*>& changed,
             const std::vector<std::string>& gone);
  [[nodiscard]] ConsumerTimes times_of(const ConsumerGroup& group) const;
  void respond_to_consumer(Token token, const ConsumerGroup& group, const LiveConsumer& member,
                           bool with_partitions);
  // Starts the member's rebalance timeout unless that timeout is already running.
  void expect_action(ConsumerGroup& group, LiveConsumer& member);

  // consumer_classic.cpp
  void add_classic(ConsumerGroup& group, const Joining& joining, const std::string& id,
                   const Subscription& subscription);
  [[nodiscard]] std::expected<ConsumerGroup*, Rejection> upgrade(ClassicGroup& classic);

  Ledger& ledger_;
  const Options& options_;
  const Topics& topics_;
  ClassicGroups& classic_;
};

}  // namespace esc::coord
