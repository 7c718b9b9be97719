// The group coordinator for all consumer groups that one Raft group stores. It implements Kafka's group
// protocols as a deterministic state machine without I/O or a clock. In this module, "group" alone means a
// consumer group.
//
//   requests, tick(now) ------>  Coordinator  ------> responses to pending requests (by token)
//   leadership changes ------->   | State |   ------> proposals for the Raft log, in order
//   committed commands ------->
//
// The State object is built from the Raft log and is equal on every replica. The Raft leader also keeps
// volatile data, namely joins in progress, session timers and pending requests. A new Raft leader treats
// every stored group that has members as Stable and restarts the session timers. After a failover, the
// members therefore only retry their requests and need no rebalance.
//
// In the classic protocol, one member (the group leader) assigns the partitions:
//
//   Empty -> PreparingRebalance (members join) -> CompletingRebalance (the group leader's assignment is
//   awaited and replicated) -> Stable -> PreparingRebalance ... -> Empty
//
// When a member joins with the KIP-848 protocol, the group becomes a ConsumerGroup and the coordinator
// assigns its partitions. Classic members stay in the group.
//
// The coordinator sends an assignment or acknowledges an offset only after Raft has committed it. Sources:
// Kafka's GroupCoordinator, KIP-134 (initial delay), KIP-345 (static members), KIP-394 (member ids), KIP-559
// (protocol checks), KIP-814, KIP-848 (server-side assignment).
//
// Threading: one core. Memory: bounded by Options. Errors: Kafka's codes.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/bug_injection.h"
#include "esc/base/consumer_times.h"
#include "esc/coord/proposal_queue.h"
#include "esc/coord/state.h"
#include "esc/coord/topics.h"
#include "esc/wire/api/consumer_group_heartbeat.h"
#include "esc/wire/api/heartbeat.h"
#include "esc/wire/api/join_group.h"
#include "esc/wire/api/leave_group.h"
#include "esc/wire/api/sync_group.h"
#include "esc/wire/error_code.h"

namespace esc::coord {

// Identifies a pending request. The caller chooses the value, which must not be 0.
using Token = std::uint64_t;

// Bugs that the simulator injects to show that its checkers detect them. Never set in production.
enum class InjectedBug : std::uint8_t {
  none,
  sync_before_commit,     // sends an assignment before it is committed
  generation_not_fenced,  // accepts offset commits from any generation
};

struct Options {
  Nanos initial_rebalance_delay = 3 * kSecond;
  std::int32_t session_timeout_ms_min = 6'000;
  std::int32_t session_timeout_ms_max = 1'800'000;
  std::uint32_t group_members_max = 1'000;
  std::uint32_t groups_max = 10'000;          // consumer groups with members or offsets, per Raft group
  std::uint64_t state_bytes_max = 32 * kMiB;  // limit on the estimated size of State
  // The size limit of one command in the Raft log. All members and assignments of a group must fit into one
  // command.
  std::uint32_t command_bytes_max = 768 * 1024;
  std::uint32_t offset_metadata_bytes_max = 4096;
  // Offsets expire this long after their group becomes empty. In an active group, the offsets of a topic
  // without subscribers expire this long after their last commit.
  std::int64_t offsets_retention_ms = 604'800'000;
  Nanos expire_interval = 600 * kSecond;
  Nanos new_member_timeout = 300 * kSecond;  // a new member is removed if its first join takes longer
  ConsumerTimes consumer_times;
  // Returns the timing settings of one group. If the function is unset, all groups use consumer_times.
  std::function<ConsumerTimes(std::string_view group)> own_consumer_times;
  BugInjection<InjectedBug> injected_bug;
};

// Kafka's group states. `assigning` and `reconciling` occur only in KIP-848 groups.
enum class Phase : std::uint8_t { empty, preparing, completing, stable, dead, assigning, reconciling };
inline constexpr std::size_t kPhases = 7;
// Returns Kafka's name of the state, such as "PreparingRebalance".
[[nodiscard]] std::string_view to_string(Phase phase);

// The result of a pending request. Fields that do not apply to the request type keep their defaults.
struct Response {
  Token token = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  // JoinGroup and SyncGroup.
  std::int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol_name;
  // JoinGroup.
  std::string leader;
  std::string member_id;
  bool skip_assignment = false;
  struct Joined {
    std::string id;
    std::optional<std::string> instance;
    std::vector<std::byte> metadata;
  };
  std::vector<Joined> members;  // sent only to the group leader
  // SyncGroup.
  std::vector<std::byte> assignment;
  // ConsumerGroupHeartbeat. Here `generation` holds the member epoch.
  std::string message;  // error message
  std::int32_t heartbeat_interval_ms = 0;
  std::optional<Partitions> partitions;  // nullopt if the assignment is unchanged
};

struct JoinContext {
  std::int16_t version = 0;  // API version of the request
  std::string_view client_id;
  std::string_view client_host;
  // A string that was never used before. The coordinator builds the id of a new member from it.
  std::string_view unique;
  // The client's identity. A regex subscription matches only topics that this client may describe.
  Viewer viewer{};
};

struct Rejection {
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string message;
};

struct CommitRequest {
  std::string_view group;
  std::int32_t generation = -1;
  std::string_view member;
  std::optional<std::string_view> instance;
  // The caller must leave out offsets whose topic is unknown or whose metadata exceeds the size limit.
  std::vector<OffsetToCommit> offsets;
  std::optional<std::int64_t> producer{};  // the producer id, if the commit is transactional
};

struct GroupSummary {
  std::string id;
  std::string protocol_type;
  Phase phase = Phase::dead;
  bool assigned_here = false;  // true for Kafka's group type "consumer" (KIP-848), false for "classic"
};
struct ConsumerView : ConsumerMember {
  Partitions target;
};
struct ConsumerGroupView : GroupSummary {
  std::int32_t generation = 0;
  std::string protocol_name;
  std::string leader;
  std::vector<Member> members;
  // A KIP-848 group uses these fields instead of protocol_name, leader and members.
  std::int32_t assigned_epoch = 0;
  std::string assignor;
  std::vector<ConsumerView> consumers;
};

struct CoordinatorStats {
  std::uint64_t rebalances = 0;         // generations started
  std::uint64_t members_expired = 0;    // sessions that timed out
  std::uint64_t commits = 0;            // offset commit commands that this Raft leader has committed
  std::uint64_t offsets_committed = 0;  // offsets in those commands
};

// Counts the requests that were rejected because of a limit in Options.
struct LimitRejections {
  struct Count {
    std::uint64_t count = 0;
    std::string last_group;
    void add(std::string_view group) {
      ++count;
      last_group = group;
    }
  };
  Count groups, members, bytes;
};

struct GroupCounts {
  std::array<std::uint64_t, kPhases> groups{};  // indexed by Phase
  std::uint64_t members = 0;
};

// The Raft leader's volatile data that classic and KIP-848 groups have in common.
struct TimedGroup {
  std::string id;
  // The time at which tick() next checks the group's timeouts. It is never later than the earliest of them.
  Nanos due = std::numeric_limits<Nanos>::max();
  std::uint32_t in_flight = 0;  // number of uncommitted proposals
};
class ConsumerGroup;
struct LiveConsumer;

class Coordinator {
 public:
  // KIP-848 groups need `topics` for assignment. The default is sufficient only for classic groups.
  explicit Coordinator(const Options& options, const Topics& topics = kNoTopics);
  ~Coordinator();
  Coordinator(Coordinator&&) noexcept;
  Coordinator& operator=(Coordinator&&) noexcept;

  [[nodiscard]] const Options& options() const { return options_; }

  // --- Raft log ---

  // Applies a committed command, on any replica and during replay. Returns false and changes nothing if the
  // command comes from a later release.
  bool committed(Index index, WallMs timestamp, ByteView command, Nanos now);
  void end_transaction(Index index, WallMs timestamp, std::int64_t producer, bool committed) {
    state_.end_transaction(index, timestamp, producer, committed);
  }
  void save(std::vector<std::byte>& out) const { state_.save(out); }
  void begin_saving(StateRecords& out, bool everything) { state_.begin_saving(out, everything); }
  [[nodiscard]] bool save_some() { return state_.save_some(); }
  // Replaces the state with a saved one. Call it only at startup or on a follower.
  [[nodiscard]] Status load(ByteView state);
  [[nodiscard]] const State& state() const { return state_; }

  void became_leader(Nanos now);
  // Fails every pending request with NOT_COORDINATOR (16).
  void lost_leadership();
  [[nodiscard]] bool leading() const { return leading_; }

  // Returns the next command to append to the Raft log, or null. The caller reports the outcome with
  // proposed() or rejected().
  [[nodiscard]] const std::vector<std::byte>* proposal() const { return ledger_.proposal(); }
  void proposed(Index index) { ledger_.proposed(index); }
  void rejected(wire::ErrorCode code);

  // --- Requests. A replica that is not the Raft leader responds with NOT_COORDINATOR (16). ---

  void join(Token token, const wire::JoinGroupRequest& request, const JoinContext& context, Nanos now);
  void sync(Token token, const wire::SyncGroupRequest& request, Nanos now);
  [[nodiscard]] wire::ErrorCode heartbeat(const wire::HeartbeatRequest& request, Nanos now);
  // Handles LeaveGroup and puts one error code per member in `members`. Before v3 the request has a single
  // member, whose code is the return value.
  [[nodiscard]] wire::ErrorCode leave(const wire::LeaveGroupRequest& request, std::int16_t version,
                                      std::vector<wire::ErrorCode>& members, Nanos now);
  void consumer_heartbeat(Token token, const wire::ConsumerGroupHeartbeatRequest& request,
                          const JoinContext& context, Nanos now);
  void commit(Token token, const CommitRequest& request, Nanos now);
  // Checks the member id and epoch of an OffsetFetch request. A request without a member always passes.
  [[nodiscard]] wire::ErrorCode check_reader(std::string_view group, std::optional<std::string_view> member,
                                             std::int32_t epoch) const;
  void remove_group(Token token, std::string_view group, Nanos now);
  // Handles OffsetDelete. `codes` receives one error code per offset, because a single offset can be rejected
  // even if the request succeeds.
  void forget_offsets(Token token, std::string_view group, const std::vector<OffsetName>& offsets,
                      std::vector<wire::ErrorCode>& codes);
  // Proposes to delete the group's offsets for a deleted topic. There is no response.
  void forget_topic(std::string_view group, std::string_view topic);

  // --- Queries ---

  [[nodiscard]] ConsumerGroupView describe(std::string_view group) const;
  [[nodiscard]] std::vector<GroupSummary> list() const;
  // Returns the numbers of groups and members, which are zero on a follower. Groups that only store offsets
  // are counted as Empty without being visited.
  [[nodiscard]] GroupCounts count() const;

  // --- Timers ---

  // Handles session timeouts, rebalance timeouts and offset expiration. The wall-clock time `wall_ms` is used
  // only to compute the cutoff time for expired offsets.
  void tick(Nanos now, WallMs wall_ms);
  [[nodiscard]] Nanos next_deadline() const { return due_.empty() ? kNever : due_.begin()->first; }

  // Returns the responses that became ready since the last call.
  [[nodiscard]] std::vector<Response> take_responses() { return std::exchange(responses_, {}); }
  [[nodiscard]] const CoordinatorStats& stats() const { return stats_; }
  // Returns the rejections since the last call.
  [[nodiscard]] LimitRejections take_rejections() { return std::exchange(rejections_, {}); }

  static constexpr Nanos kNever = std::numeric_limits<Nanos>::max();

 private:
  // A member of a classic group, with the timers and pending requests that only the Raft leader keeps.
  struct LiveMember : Member {
    Nanos deadline = kNever;  // when the session, or a new member's first join, times out
    Token join = 0;           // the pending JoinGroup request, or 0
    Token sync = 0;
    bool fresh = false;         // the member's first JoinGroup is still pending
    bool sync_pending = false;  // the member has not sent SyncGroup in this generation
  };
  // The Raft leader's working copy of a classic group, including any rebalance in progress.
  struct Live : TimedGroup {
    Phase phase = Phase::empty;
    std::int32_t generation = 0;
    std::string protocol_type;
    std::string protocol_name;
    std::string leader;
    std::map<std::string, LiveMember, std::less<>> members;
    std::map<std::string, std::string, std::less<>> instances;  // instance id -> member id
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
  // The action to run when a command is committed.
  struct Completion {
    enum class Kind : std::uint8_t { nothing, code, generation, static_join, consumers };
    Kind kind = Kind::nothing;
    Token token = 0;
    std::string group;
    std::int32_t generation = 0;
    std::string member;           // static_join: the member's new id
    std::string leader;           // static_join: the group leader before the member was replaced
    bool skip_supported = false;  // static_join: the client supports skip_assignment (KIP-814)
    std::uint32_t offsets = 0;
    bool counted = false;             // included in the group's in_flight count
    std::vector<Response> answers{};  // responses held until the commit; see reply()
  };

  // coordinator.cpp
  [[nodiscard]] Live* find(std::string_view group, Nanos now);
  [[nodiscard]] Live* find_or_create(std::string_view group, Nanos now);
  [[nodiscard]] Live& take_from_state(std::string_view id, const StoredGroup& stored, Nanos now);
  [[nodiscard]] bool rejects_new_group(std::string_view id) const;
  // Schedules the group's next deadline. If the group has no members, joins or uncommitted proposals, removes
  // it from live_ instead, which invalidates the reference.
  void settle(Live& group);
  // Schedules a check of the group no later than `deadline`.
  void arm(TimedGroup& group, Nanos deadline);
  void disarm(TimedGroup& group);
  // Returns the active classic or KIP-848 group with this id, or null.
  [[nodiscard]] TimedGroup* timed(std::string_view id);
  // Schedules a check for the earliest deadline of the group and its members.
  void rearm(Live& group);
  void propose(std::vector<std::byte> command, Completion completion);
  void complete(Completion& completion, wire::ErrorCode code, Nanos now);
  void respond(Token token, wire::ErrorCode code);
  void respond_to_member(Token token, wire::ErrorCode code, std::string_view member);
  // Holds the response until all current proposals are committed, because the response may depend on them.
  void reply(Response answer);
  void expire_offsets(Nanos now, WallMs wall_ms);

  // join.cpp
  struct Joining;
  // Validates the request fields that do not depend on the group's state.
  [[nodiscard]] wire::ErrorCode check_alone(const wire::JoinGroupRequest& request) const;
  [[nodiscard]] wire::ErrorCode check_join(const wire::JoinGroupRequest& request, const JoinContext& context,
                                           const Live* group) const;
  // Returns true if the group's size limit allows this member to join.
  [[nodiscard]] bool accepts(const Live& group, std::string_view member) const;
  void join_new(Live& group, const Joining& joining);
  void join_known(Live& group, const Joining& joining);
  void add_member(Live& group, const Joining& joining, std::string id);
  void update_member(Live& group, LiveMember& member, const Joining& joining);
  void replace_static(Live& group, const Joining& joining, std::string id);
  void prepare(Live& group, Nanos now);
  void try_complete_join(Live& group, Nanos now);
  void complete_join(Live& group, Nanos now);
  void become_empty(Live& group);
  void respond_to_join(const Live& group, const LiveMember& member, Token token, bool current);
  [[nodiscard]] static std::string choose_protocol(const Live& group);
  [[nodiscard]] static bool supports(const Live* group, const wire::JoinGroupRequest& request);

  // members.cpp
  [[nodiscard]] static wire::ErrorCode check_member(const Live& group, std::string_view member,
                                                    const std::optional<std::string_view>& instance);
  void remove_member(Live& group, const std::string& id, Nanos now);
  void erase_member(Live& group, const std::string& id);
  void begin_session(Live& group, LiveMember& member, Nanos now);
  void respond_to_sync(const Live& group, const LiveMember& member, Token token, wire::ErrorCode code);
  void store_generation(Live& group, Completion completion);
  void finish_generation(Live& group, Nanos now);
  void reset_assignments(Live& group, wire::ErrorCode code);
  void check_deadlines(Live& group, Nanos now);

  // consumer_members.cpp
  [[nodiscard]] ConsumerGroup* find_consumers(std::string_view id) const;
  // Adds the group to consumers_ and starts the timers of its members.
  ConsumerGroup& keep(std::unique_ptr<ConsumerGroup> group, Nanos now);
  void forget_consumers(const std::string& id, Nanos now);
  // Returns the KIP-848 group. For a joining member, creates the group or converts a classic one if needed.
  [[nodiscard]] std::expected<ConsumerGroup*, Rejection> open_consumers(std::string_view id, bool joining,
                                                                        Nanos now);
  [[nodiscard]] Rejection check_heartbeat(const wire::ConsumerGroupHeartbeatRequest& request,
                                          std::int16_t version) const;
  // Finds or adds the joining member. If that member replaces a static member, the id of the replaced member
  // is appended to `gone`.
  [[nodiscard]] std::expected<LiveConsumer*, Rejection> admit(ConsumerGroup& group, std::string_view member,
                                                              std::optional<std::string_view> instance,
                                                              bool classic,
                                                              std::vector<std::string>& gone) const;
  void leave_consumers(Token token, ConsumerGroup& group, const wire::ConsumerGroupHeartbeatRequest& request,
                       Nanos now);
  void follow_topics(ConsumerGroup& group, Nanos now);
  void remove_consumers(ConsumerGroup& group, const std::vector<std::string>& gone, Nanos now);
  void store_consumers(const ConsumerGroup& group, const std::vector<const ConsumerMember*>& changed,
                       const std::vector<std::string>& gone);
  [[nodiscard]] ConsumerTimes times_of(const ConsumerGroup& group) const;
  void respond_to_consumer(Token token, const ConsumerGroup& group, const LiveConsumer& member,
                           bool with_partitions);
  void begin_session(ConsumerGroup& group, LiveConsumer& member, Nanos now);
  // Starts the member's rebalance timeout unless that timeout is already running.
  void expect_action(ConsumerGroup& group, LiveConsumer& member, Nanos now);
  void check_deadlines(ConsumerGroup& group, Nanos now);
  // Schedules the group's next deadline. If the group has neither members nor uncommitted proposals, destroys
  // the group instead.
  void settle(ConsumerGroup& group);

  // consumer_classic.cpp: classic members of KIP-848 groups, and conversion between the group types
  void join_consumers(ConsumerGroup& group, const Joining& joining);
  void sync_consumers(Token token, ConsumerGroup& group, const wire::SyncGroupRequest& request, Nanos now);
  [[nodiscard]] wire::ErrorCode heartbeat_consumers(ConsumerGroup& group,
                                                    const wire::HeartbeatRequest& request, Nanos now);
  [[nodiscard]] wire::ErrorCode leave_consumers(ConsumerGroup& group, const wire::LeaveGroupRequest& request,
                                                std::int16_t version, std::vector<wire::ErrorCode>& codes,
                                                Nanos now);
  [[nodiscard]] std::expected<ConsumerGroup*, Rejection> upgrade(Live& group, Nanos now);
  void downgrade(ConsumerGroup& group, Nanos now);

  // offsets.cpp
  [[nodiscard]] wire::ErrorCode check_commit(const Live* group, const CommitRequest& request) const;
  [[nodiscard]] wire::ErrorCode check_commit(ConsumerGroup& group, const CommitRequest& request, Nanos now);
  using TopicNames = std::set<std::string, std::less<>>;
  // Returns the topics to which a classic group subscribes. Returns nullopt if its members are not ordinary
  // consumers, in which case they may need any topic.
  [[nodiscard]] static std::optional<TopicNames> read_by(const Live& group);
  [[nodiscard]] bool commits_are_under_way(std::string_view group) const;
  // Deletes the offsets of topics to which an active group no longer subscribes (KIP-211). Only offsets last
  // committed at or before `until_ms` are deleted. Returns false if another call is needed to delete the rest
  // of these offsets.
  [[nodiscard]] bool forget_left_topics(std::int64_t until_ms);

  Options options_;
  const Topics* topics_;
  State state_;
  bool leading_ = false;
  std::map<std::string, Live, std::less<>> live_;  // classic groups with members, joins or proposals
  std::map<std::string, std::unique_ptr<ConsumerGroup>, std::less<>>
      consumers_;                                // active KIP-848 groups; never also in live_
  std::set<std::pair<Nanos, std::string>> due_;  // next check of each group in live_ and consumers_
  ProposalQueue<Completion> ledger_;
  std::vector<Response> responses_;
  Nanos next_expiry_ = 0;
  Nanos now_ = 0;  // time of the last tick
  CoordinatorStats stats_;
  mutable LimitRejections rejections_;  // mutable because const checks count rejections
};

}  // namespace esc::coord
