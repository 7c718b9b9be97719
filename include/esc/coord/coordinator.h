// The group coordinator for all consumer groups that one Raft group stores. It implements Kafka's group
// protocols as a deterministic state machine without I/O or a clock. In this module, "group" alone means a
// consumer group.
//
//   requests, tick ----------->  Coordinator  ------> responses to pending requests (by token)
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

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "esc/coord/options.h"
#include "esc/coord/requests.h"
#include "esc/wire/api/consumer_group_heartbeat.h"
#include "esc/wire/api/heartbeat.h"
#include "esc/wire/api/join_group.h"
#include "esc/wire/api/leave_group.h"
#include "esc/wire/api/sync_group.h"

namespace esc::coord {

class Coordinator {
 public:
  // KIP-848 groups need `topics` for assignment. The default is sufficient only for classic groups.
  explicit Coordinator(const Options& options, const Topics& topics = kNoTopics);
  ~Coordinator();
  Coordinator(Coordinator&&) noexcept;
  Coordinator& operator=(Coordinator&&) noexcept;

  [[nodiscard]] const Options& options() const;
  void set_options(const Options& options);
  // Sets the monotonic time that all later calls use. Only a leader needs it. The coordinator does not use
  // the node's wall clock.
  void set_time(Nanos now, WallMs wall_ms);

  // --- Raft log ---

  // Applies a committed command, on any replica and during replay. Returns false and changes nothing if the
  // command comes from a later release.
  bool committed(Index index, WallMs timestamp, ByteView command);
  void end_transaction(Index index, WallMs timestamp, std::int64_t producer, bool committed);
  void begin_saving(StateRecords& out, bool everything);
  [[nodiscard]] bool save_some();
  // Replaces the state with a saved one. Call it only at startup or on a follower.
  [[nodiscard]] Status load(ByteView state);
  [[nodiscard]] const State& state() const;

  void became_leader();
  // Fails every pending request with NOT_COORDINATOR (16).
  void lost_leadership();

  // Returns the next command to append to the Raft log, or null. The caller reports the outcome with
  // proposed() or rejected().
  [[nodiscard]] const std::vector<std::byte>* proposal() const;
  void proposed(Index index);
  void rejected();  // the command is too large for the Raft log

  // --- Requests. A replica that is not the Raft leader responds with NOT_COORDINATOR (16). ---

  void join(Token token, const wire::JoinGroupRequest& request, const JoinContext& context);
  void sync(Token token, const wire::SyncGroupRequest& request);
  [[nodiscard]] wire::ErrorCode heartbeat(const wire::HeartbeatRequest& request);
  // Handles LeaveGroup and puts one error code per member in `members`. Before v3 the request has a single
  // member, whose code is the return value.
  [[nodiscard]] wire::ErrorCode leave(const wire::LeaveGroupRequest& request, std::int16_t version,
                                      std::vector<wire::ErrorCode>& members);
  void consumer_heartbeat(Token token, const wire::ConsumerGroupHeartbeatRequest& request,
                          const JoinContext& context);
  void commit(Token token, const CommitRequest& request);
  // Checks the member id and epoch of an OffsetFetch request. A request without a member always passes.
  [[nodiscard]] wire::ErrorCode check_reader(std::string_view group, std::optional<std::string_view> member,
                                             std::int32_t epoch) const;
  void remove_group(Token token, std::string_view group);
  // Handles OffsetDelete. `codes` receives one error code per offset, because a single offset can be rejected
  // even if the request succeeds.
  void forget_offsets(Token token, std::string_view group, const std::vector<OffsetName>& offsets,
                      std::vector<wire::ErrorCode>& codes);
  // Sets and deletes offsets for a mirror, as in encode_copy(). Responds with DUPLICATE_RESOURCE (92) if the
  // group exists and the mirror cannot own it, and with FENCED_LEADER_EPOCH (74) after a later round.
  void copy_offsets(Token token, std::string_view group, const CopyMark& mark, bool reclaims,
                    const std::vector<OffsetToCommit>& offsets);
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
  void tick(WallMs wall_ms);
  [[nodiscard]] Nanos next_deadline() const;

  // Returns the responses that became ready since the last call.
  [[nodiscard]] std::vector<Response> take_responses();
  [[nodiscard]] const CoordinatorStats& stats() const;
  // Returns the rejections since the last call.
  [[nodiscard]] LimitRejections take_rejections();

 private:
  struct Parts;

  // Returns an error unless this replica is the leader and the group id is not empty.
  [[nodiscard]] wire::ErrorCode check_request(std::string_view group) const;
  // Also returns POLICY_VIOLATION (44) if the group follows a mirror.
  [[nodiscard]] wire::ErrorCode check_change(std::string_view group) const;

  std::unique_ptr<Parts> parts_;
  bool leading_ = false;
};

}  // namespace esc::coord
