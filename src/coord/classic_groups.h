// The consumer groups that use the classic protocol, in which one member assigns the partitions. This class
// knows nothing of KIP-848 groups. Its callers must not pass the id of an active KIP-848 group.
//
// Threading: one core.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/wire/api/heartbeat.h"
#include "esc/wire/api/leave_group.h"
#include "esc/wire/api/sync_group.h"
#include "joining.h"
#include "ledger.h"

namespace esc::coord {

// A member of a classic group, with the timers and pending requests that only the Raft leader keeps.
struct ClassicMember : Member {
  Nanos deadline = kNever;  // when the session, or a new member's first join, times out
  Token join = 0;           // the pending JoinGroup request, or 0
  Token sync = 0;
  bool fresh = false;         // the member's first JoinGroup is still pending
  bool sync_pending = false;  // the member has not sent SyncGroup in this generation
};

// The Raft leader's working copy of a classic group, including any rebalance in progress.
struct ClassicGroup final : ActiveGroup {
  static constexpr Type kType = Type::classic;

  explicit ClassicGroup(std::string_view name) : ActiveGroup(kType, name) {}

  [[nodiscard]] GroupSummary summary() const override { return {id, protocol_type, phase}; }
  [[nodiscard]] ConsumerGroupView view() const override;
  [[nodiscard]] std::size_t member_count() const override { return members.size(); }
  [[nodiscard]] Nanos earliest_deadline() const override;
  // Validates the member id and the instance id of a request.
  [[nodiscard]] wire::ErrorCode check_member(std::string_view member,
                                             const std::optional<std::string_view>& instance) const;
  // Returns a member's JoinGroup response. If `with_members` is true, the group leader also receives the
  // member list, which it needs for the assignment.
  [[nodiscard]] Response join_response(Token token, const std::string& member, bool with_members) const;

  Phase phase = Phase::empty;
  std::int32_t generation = 0;
  std::string protocol_type;
  std::string protocol_name;
  std::string leader;
  std::map<std::string, ClassicMember, std::less<>> members;
  // Maps each member id that was issued to a new client to the deadline by which the client must join with
  // that id (KIP-394).
  std::map<std::string, Nanos, std::less<>> pending;
  Nanos join_deadline = kNever;
  // The first rebalance of an empty group waits for further members (KIP-134). New members extend this
  // initial delay, but not beyond this time. The value is 0 outside the delay, and the join phase then ends
  // as soon as all members have joined.
  Nanos initial_until = 0;
  bool member_added = false;  // a member joined during the initial delay
  Nanos sync_deadline = kNever;
  bool storing = false;  // this generation's assignment is proposed but not yet committed
};

class ClassicGroups {
 public:
  explicit ClassicGroups(Ledger& ledger) : ledger_(ledger), options_(ledger.options()) {}

  // --- Groups (classic_groups.cpp) ---

  // Returns the group and activates it if it is only stored. The caller must then call settle(). Returns null
  // if the group does not exist.
  [[nodiscard]] ClassicGroup* find(std::string_view id);
  // Activates a stored group, as Stable if it has members, and starts their sessions.
  ClassicGroup& restore(std::string_view id, const StoredGroup& stored);
  // Replaces an active KIP-848 group with a classic one that has these members, and starts a rebalance.
  void adopt(std::string_view id, std::int32_t generation, const std::vector<Member>& members);
  // Schedules the timeout of a rebalance. If the group has no members, joins or uncommitted proposals,
  // destroys the group instead.
  void settle(ClassicGroup& group);
  // Handles a committed or rejected command of kind `generation` or `static_join`. `group` is null if the
  // group has become a KIP-848 group meanwhile.
  void complete(ClassicGroup* group, const Completion& completion, wire::ErrorCode code);
  // Fails the group's pending JoinGroup and SyncGroup requests, before the group is destroyed.
  void fail_requests(const ClassicGroup& group, wire::ErrorCode code);

  // --- Requests and timeouts (join.cpp and members.cpp) ---

  void join(const Joining& joining);
  void sync(Token token, const wire::SyncGroupRequest& request);
  [[nodiscard]] wire::ErrorCode heartbeat(const wire::HeartbeatRequest& request);
  [[nodiscard]] wire::ErrorCode leave(const wire::LeaveGroupRequest& request, std::int16_t version,
                                      std::vector<wire::ErrorCode>& members);
  void begin_session(ClassicGroup& group, ClassicMember& member);
  // Handles the timeouts that are due. The caller must then call settle().
  void check_deadlines(ClassicGroup& group);

 private:
  // classic_groups.cpp
  void restore_member(ClassicGroup& group, const Member& member);
  void finish_static_join(const ClassicGroup* group, const Completion& completion, wire::ErrorCode code);

  // join.cpp
  [[nodiscard]] wire::ErrorCode check_join(const Joining& joining, const ClassicGroup* group);
  // Returns true if the group's size limit allows this member to join.
  [[nodiscard]] bool accepts(const ClassicGroup& group, std::string_view member) const;
  void join_new(ClassicGroup& group, const Joining& joining);
  void join_known(ClassicGroup& group, const Joining& joining);
  void add_member(ClassicGroup& group, const Joining& joining, std::string id);
  void update_member(ClassicGroup& group, ClassicMember& member, const Joining& joining);
  void replace_static(ClassicGroup& group, const Joining& joining, std::string id);
  void prepare(ClassicGroup& group);
  void try_complete_join(ClassicGroup& group);
  void complete_join(ClassicGroup& group);
  void become_empty(ClassicGroup& group);
  [[nodiscard]] static std::string choose_protocol(const ClassicGroup& group);
  [[nodiscard]] static bool supports(const ClassicGroup* group, const wire::JoinGroupRequest& request);

  // members.cpp
  void remove_member(ClassicGroup& group, const std::string& id);
  void erase_member(ClassicGroup& group, const std::string& id);
  void respond_to_sync(const ClassicGroup& group, const ClassicMember& member, Token token,
                       wire::ErrorCode code);
  void store_generation(ClassicGroup& group, Completion completion);
  void finish_generation(ClassicGroup& group);
  void reset_assignments(ClassicGroup& group, wire::ErrorCode code);

  Ledger& ledger_;
  const Options& options_;
};

}  // namespace esc::coord
