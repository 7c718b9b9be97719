// The coordinator of all consumer groups of one Raft group: Kafka's group protocols as a pure state machine.
// No I/O and no clock; given the same calls it does the same.
//
//   requests, tick(now) ------>  Coordinator  ------> answers to parked requests (by token)
//   became_leader, lost ------>   | State |   ------> proposals for the log, in order
//   committed commands ------->
//
// Two layers. State is what the log says, equal on every replica. The leader adds what need not survive it:
// who is joining, session timers, parked requests. A new leader takes State as Stable groups with their
// members and generation and starts the session timers anew, so that a failover costs clients a retry.
//
//   Empty -> PreparingRebalance (members join) -> CompletingRebalance (the leader's assignment is awaited and
//   written to the log) -> Stable -> PreparingRebalance ... -> Empty
//
// That is the classic protocol, where a member assigns the partitions. A group that a member of the newer one
// joins becomes a ConsumerGroup, whose partitions are assigned here; its classic members stay in it.
//
// An assignment and an offset are answered only when they are committed. Sources: Kafka's GroupCoordinator;
// KIP-134 (initial delay), KIP-345 (static members), KIP-394 (member ids), KIP-559 (protocol checks),
// KIP-814, KIP-848 (partitions assigned here).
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
#include "esc/coord/ledger.h"
#include "esc/coord/state.h"
#include "esc/coord/topics.h"
#include "esc/wire/api/consumer_group_heartbeat.h"
#include "esc/wire/api/heartbeat.h"
#include "esc/wire/api/join_group.h"
#include "esc/wire/api/leave_group.h"
#include "esc/wire/api/sync_group.h"
#include "esc/wire/error_code.h"

namespace esc::coord {

// Names a parked request; chosen by the caller, never 0.
using Token = std::uint64_t;

// Bugs planted on purpose, so that the simulator can show that its checkers find them. Never set in service.
enum class InjectedBug : std::uint8_t {
  none,
  sync_before_commit,     // hands out an assignment before it is committed
  generation_not_fenced,  // takes offsets of any generation
};

// Of members whose partitions are assigned here.
struct ConsumerTimes {
  std::int32_t session_timeout_ms = 45'000;
  std::int32_t heartbeat_interval_ms = 5'000;  // that they are told
};

struct Options {
  Nanos initial_rebalance_delay = 3 * kSecond;
  std::int32_t session_timeout_ms_min = 6'000;
  std::int32_t session_timeout_ms_max = 1'800'000;
  std::uint32_t group_members_max = 1'000;
  std::uint32_t groups_max = 10'000;             // with members or offsets, of one Raft group
  std::uint64_t state_bytes_max = 32 * kMiB;     // of State, about
  std::uint32_t command_bytes_max = 768 * 1024;  // one group's members and assignments must fit
  std::uint32_t offset_metadata_bytes_max = 4096;
  // After the group is empty; in one that lives after the last commit for a topic that nobody reads any more.
  std::int64_t offsets_retention_ms = 604'800'000;
  Nanos expire_interval = 600 * kSecond;
  Nanos new_member_timeout = 300 * kSecond;  // of a join that waits, before its member is forgotten
  ConsumerTimes consumer_times;
  // Of a group that has its own; empty: none does.
  std::function<ConsumerTimes(std::string_view group)> own_consumer_times;
  BugInjection<InjectedBug> injected_bug;
};

// The last two are of groups whose partitions are assigned here.
enum class Phase : std::uint8_t { empty, preparing, completing, stable, dead, assigning, reconciling };
inline constexpr std::size_t kPhases = 7;
// Kafka's name: "PreparingRebalance".
[[nodiscard]] std::string_view to_string(Phase phase);

// What a parked request gets. Fields that its kind does not have stay empty.
struct Response {
  Token token = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  // Join and sync.
  std::int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol_name;
  // Join.
  std::string leader;
  std::string member_id;
  bool skip_assignment = false;
  struct Joined {
    std::string id;
    std::optional<std::string> instance;
    std::vector<std::byte> metadata;
  };
  std::vector<Joined> members;  // for the leader
  // Sync.
  std::vector<std::byte> assignment;
  // Consumer heartbeat; `generation` is the member's epoch.
  std::string message;  // why not
  std::int32_t heartbeat_interval_ms = 0;
  std::optional<Partitions> partitions;  // nothing: as before
};

struct JoinContext {
  std::int16_t version = 0;  // of the request
  std::string_view client_id;
  std::string_view client_host;
  std::string_view unique;  // for the id of a new member: never given before
  Viewer viewer{};          // a pattern means only topics that it may know of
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
  std::vector<OffsetToCommit> offsets;     // those whose topic is known and whose metadata fits
  std::optional<std::int64_t> producer{};  // in whose transaction they are
};

struct GroupSummary {
  std::string id;
  std::string protocol_type;
  Phase phase = Phase::dead;
  bool assigned_here = false;  // Kafka's type "consumer", else "classic"
};
struct ConsumerView : ConsumerMember {
  Partitions target;
};
struct ConsumerGroupView : GroupSummary {
  std::int32_t generation = 0;
  std::string protocol_name;
  std::string leader;
  std::vector<Member> members;
  // Of a group whose partitions are assigned here, instead of protocol, leader and members.
  std::int32_t assigned_epoch = 0;
  std::string assignor;
  std::vector<ConsumerView> consumers;
};

struct CoordinatorStats {
  std::uint64_t rebalances = 0;         // generations begun
  std::uint64_t members_expired = 0;    // sessions that timed out
  std::uint64_t commits = 0;            // commands with offsets that this leader has committed
  std::uint64_t offsets_committed = 0;  // offsets in them
};

// Requests that the limits in Options have rejected.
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
  std::array<std::uint64_t, kPhases> groups{};  // by phase
  std::uint64_t members = 0;
};

// A group that the leader keeps in mind beside the state.
struct TimedGroup {
  std::string id;
  Nanos due = std::numeric_limits<Nanos>::max();  // of its earliest deadline, or before
  std::uint32_t in_flight = 0;                    // proposals
};
class ConsumerGroup;
struct LiveConsumer;

class Coordinator {
 public:
  // Without topics there is nothing to assign: that is for classic groups only.
  explicit Coordinator(const Options& options, const Topics& topics = kNoTopics);
  ~Coordinator();
  Coordinator(Coordinator&&) noexcept;
  Coordinator& operator=(Coordinator&&) noexcept;

  [[nodiscard]] const Options& options() const { return options_; }

  // --- the log --------------------------------------------------------------------------------------

  // A committed command, also on replay and on followers. False: a later release's, nothing was done.
  bool committed(Index index, WallMs timestamp, ByteView command, Nanos now);
  void end_transaction(Index index, WallMs timestamp, std::int64_t producer, bool committed) {
    state_.end_transaction(index, timestamp, producer, committed);
  }
  void save(std::vector<std::byte>& out) const { state_.save(out); }
  void begin_saving(StateRecords& out, bool everything) { state_.begin_saving(out, everything); }
  [[nodiscard]] bool save_some() { return state_.save_some(); }
  // Of a follower or at the start; groups of a leader never come from outside.
  [[nodiscard]] Status load(ByteView state);
  [[nodiscard]] const State& state() const { return state_; }

  void became_leader(Nanos now);
  // Every parked request is answered not_coordinator.
  void lost_leadership();
  [[nodiscard]] bool leading() const { return leading_; }

  // See Ledger.
  [[nodiscard]] const std::vector<std::byte>* proposal() const { return ledger_.proposal(); }
  void proposed(Index index) { ledger_.proposed(index); }
  void rejected(wire::ErrorCode code);

  // --- requests; leader only, others are answered not_coordinator --------------------------------------

  void join(Token token, const wire::JoinGroupRequest& request, const JoinContext& context, Nanos now);
  void sync(Token token, const wire::SyncGroupRequest& request, Nanos now);
  [[nodiscard]] wire::ErrorCode heartbeat(const wire::HeartbeatRequest& request, Nanos now);
  // One code per member of the request; before v3 one member without an array.
  [[nodiscard]] wire::ErrorCode leave(const wire::LeaveGroupRequest& request, std::int16_t version,
                                      std::vector<wire::ErrorCode>& members, Nanos now);
  void consumer_heartbeat(Token token, const wire::ConsumerGroupHeartbeatRequest& request,
                          const JoinContext& context, Nanos now);
  void commit(Token token, const CommitRequest& request, Nanos now);
  // Whether the member may read the group's offsets. Who names none may.
  [[nodiscard]] wire::ErrorCode check_reader(std::string_view group, std::optional<std::string_view> member,
                                             std::int32_t epoch) const;
  void remove_group(Token token, std::string_view group, Nanos now);
  // `codes`, one per offset: why it is refused although the group's code is none.
  void forget_offsets(Token token, std::string_view group, const std::vector<OffsetName>& offsets,
                      std::vector<wire::ErrorCode>& codes);
  // Offsets of topics that are gone; nobody waits for it.
  void forget_topic(std::string_view group, std::string_view topic);

  // --- reading -------------------------------------------------------------------------------------------

  [[nodiscard]] ConsumerGroupView describe(std::string_view group) const;
  [[nodiscard]] std::vector<GroupSummary> list() const;
  // Of the leader, nothing elsewhere. Looks at groups with members only.
  [[nodiscard]] GroupCounts count() const;

  // --- time ------------------------------------------------------------------------------------------------

  // Sessions, rebalances, expiry. `wall_ms` only proposes what to expire.
  void tick(Nanos now, WallMs wall_ms);
  [[nodiscard]] Nanos next_deadline() const { return due_.empty() ? kNever : due_.begin()->first; }

  // Answers since the last call.
  [[nodiscard]] std::vector<Response> take_responses() { return std::exchange(responses_, {}); }
  [[nodiscard]] const CoordinatorStats& stats() const { return stats_; }
  // Since the last call.
  [[nodiscard]] LimitRejections take_rejections() { return std::exchange(rejections_, {}); }

  static constexpr Nanos kNever = std::numeric_limits<Nanos>::max();

 private:
  struct LiveMember : Member {
    Nanos deadline = kNever;  // of the session, or of a new member's join
    Token join = 0;           // parked
    Token sync = 0;
    bool fresh = false;         // waits in its first join
    bool sync_pending = false;  // has not synced in this generation
  };
  struct Live : TimedGroup {
    Phase phase = Phase::empty;
    std::int32_t generation = 0;
    std::string protocol_type;
    std::string protocol_name;
    std::string leader;
    std::map<std::string, LiveMember, std::less<>> members;
    std::map<std::string, std::string, std::less<>> instances;  // to member ids
    std::map<std::string, Nanos, std::less<>> pending;          // given an id, expected to join with it
    Nanos join_deadline = kNever;
    Nanos initial_until = 0;    // 0: joins complete as soon as all are there; else the latest end of the wait
    bool member_added = false;  // during the initial wait
    Nanos sync_deadline = kNever;
    bool storing = false;  // the assignment of this generation is on its way into the log
  };
  // What happens when a command is committed.
  struct Completion {
    enum class Kind : std::uint8_t { nothing, code, generation, static_join, consumers };
    Kind kind = Kind::nothing;
    Token token = 0;
    std::string group;
    std::int32_t generation = 0;
    std::string member;           // static_join: the member's new id
    std::string leader;           // static_join: before the replacement
    bool skip_supported = false;  // static_join
    std::uint32_t offsets = 0;
    bool counted = false;             // among its group's proposals
    std::vector<Response> answers{};  // that wait for it, see reply()
  };

  // coordinator.cpp
  [[nodiscard]] Live* find(std::string_view group, Nanos now);
  [[nodiscard]] Live* find_or_create(std::string_view group, Nanos now);
  [[nodiscard]] Live& take_from_state(std::string_view id, const StoredGroup& stored, Nanos now);
  [[nodiscard]] bool rejects_new_group(std::string_view id) const;
  void settle(Live& group);
  void arm(TimedGroup& group, Nanos deadline);
  void disarm(TimedGroup& group);
  [[nodiscard]] TimedGroup* timed(std::string_view id);
  void rearm(Live& group);
  void propose(std::vector<std::byte> command, Completion completion);
  void complete(Completion& completion, wire::ErrorCode code, Nanos now);
  void respond(Token token, wire::ErrorCode code);
  void respond_to_member(Token token, wire::ErrorCode code, std::string_view member);
  void reply(Response answer);
  void expire_offsets(Nanos now, WallMs wall_ms);

  // join.cpp
  struct Joining;
  [[nodiscard]] wire::ErrorCode check_alone(const wire::JoinGroupRequest& request) const;
  [[nodiscard]] wire::ErrorCode check_join(const wire::JoinGroupRequest& request, const JoinContext& context,
                                           const Live* group) const;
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
  ConsumerGroup& keep(std::unique_ptr<ConsumerGroup> group, Nanos now);
  void forget_consumers(const std::string& id, Nanos now);
  [[nodiscard]] std::expected<ConsumerGroup*, Rejection> open_consumers(std::string_view id, bool joining,
                                                                        Nanos now);
  [[nodiscard]] Rejection check_heartbeat(const wire::ConsumerGroupHeartbeatRequest& request,
                                          std::int16_t version) const;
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
  void expect_action(ConsumerGroup& group, LiveConsumer& member, Nanos now);
  void check_deadlines(ConsumerGroup& group, Nanos now);
  void settle(ConsumerGroup& group);

  // consumer_classic.cpp: members of the classic protocol in such a group, and groups that change their kind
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
  // What the members of a classic group read. Nothing: they are no ordinary consumers, and may need anything.
  [[nodiscard]] static std::optional<TopicNames> read_by(const Live& group);
  [[nodiscard]] bool commits_are_under_way(std::string_view group) const;
  // In groups that live: offsets that are as old, of topics that nobody there reads any more (KIP-211).
  // False: some are left for the next time.
  [[nodiscard]] bool forget_left_topics(std::int64_t until_ms);

  Options options_;
  const Topics* topics_;
  State state_;
  bool leading_ = false;
  std::map<std::string, Live, std::less<>> live_;  // groups with members, joins or proposals
  std::map<std::string, std::unique_ptr<ConsumerGroup>, std::less<>>
      consumers_;                                // likewise; a group is in one
  std::set<std::pair<Nanos, std::string>> due_;  // of both
  Ledger<Completion> ledger_;
  std::vector<Response> responses_;
  Nanos next_expiry_ = 0;
  Nanos now_ = 0;  // of the last tick
  CoordinatorStats stats_;
  mutable LimitRejections rejections_;  // the checks that count here change no state
};

}  // namespace esc::coord
