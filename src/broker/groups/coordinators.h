// The consumer groups of this core: one coord::Coordinator per Raft group it owns, between the log and the
// requests. A consumer group belongs to the Raft group that a hash of its name picks, and is coordinated by
// whoever leads that.
//
//   request -> CoordinatorCall to the group's core -> Coordinator -> command into the log -> committed
//           -> answer -> call returns to the request's core
//
// A parked call waits in the Coordinator, not at the connection: when that closes, the answer finds nobody.
//
// Threading: the core of the broker.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/coord/coordinator.h"
#include "esc/coord/topics.h"
#include "forwarded_reads.h"

namespace esc::broker {

struct Request;

// From this level of the cluster on there are groups whose partitions the coordinator assigns (KIP-848).
inline constexpr FeatureLevel kConsumerGroupsSince{2};

// One request, or a part of it, for one coordinator. On the heap: such requests are few and may wait long.
struct CoordinatorCall : Call {
  virtual ~CoordinatorCall() = default;
  // On the group's core, where it is led. Either hands token() to the coordinator, whose answer ends the
  // call, or ends it with Coordinators::finish.
  virtual void begin(coord::Coordinator& coordinator, Broker& owner) = 0;
  // On the group's core, each turn: whether it may begin, and whether its answer may leave.
  [[nodiscard]] virtual bool may_begin(CoreContext&) { return true; }
  [[nodiscard]] virtual bool may_finish(CoreContext&) { return true; }
  // A call that only reads offsets names its reader, and can be served by a follower: see ForwardedReads.
  [[nodiscard]] virtual std::optional<OffsetReader> offset_reader() const { return std::nullopt; }
  // On the group's core, when the replica is known to be current.
  virtual void read_offsets() {}
  bool forwarded = false;  // only once: a leader that cannot confirm its leadership would forward it forever
  // On the request's core; the call is deleted afterwards.
  virtual void finish(Broker& origin) = 0;
  [[nodiscard]] coord::Token token() const { return reinterpret_cast<coord::Token>(this); }

  Request* request = nullptr;
  Broker* owner = nullptr;  // on the group's core
  RaftGroupId group;
  coord::Response answer;
};

// Sends the call to the core of the Raft group that has the consumer group of this name.
void submit_coordinator_call(CoreContext& context, std::string_view group,
                             std::unique_ptr<CoordinatorCall> call);
// To a Raft group by number.
void submit_coordinator_call(CoreContext& context, RaftGroupId group, std::unique_ptr<CoordinatorCall> call);

// The topics of this core's cluster view, for the coordinators.
class KnownTopics final : public coord::Topics {
 public:
  explicit KnownTopics(CoreContext& context) : context_(context), cluster_(context.cluster()) {}
  [[nodiscard]] std::uint64_t version() const override { return cluster_.catalog().applied().value(); }
  [[nodiscard]] std::optional<coord::TopicInfo> find(std::string_view name) const override;
  [[nodiscard]] std::optional<coord::TopicInfo> find(const wire::Uuid& id) const override;
  void each(const std::function<void(const coord::TopicInfo&)>& visit) const override;
  [[nodiscard]] bool shows(const coord::Viewer& viewer, std::string_view topic) const override;

 private:
  CoreContext& context_;
  ClusterView& cluster_;
};

// False: they are of a topic that was deleted, and another one has its name.
[[nodiscard]] bool is_current(const ClusterView& cluster, std::string_view topic,
                              const coord::TopicOffsets& offsets);

class Coordinators {
 public:
  explicit Coordinators(CoreContext& context);

  // The Raft group of a consumer group: the same on every node, for ever.
  [[nodiscard]] static RaftGroupId home(std::string_view group, std::uint32_t first_groups);
  // What a node says for a consumer group of this Raft group: none where it is coordinated.
  [[nodiscard]] wire::ErrorCode check(RaftGroupId group);

  void begin(Broker& owner, CoordinatorCall& call);
  void finish(CoordinatorCall& call);
  [[nodiscard]] coord::Coordinator& of(RaftGroupId group) { return *machine(group).coordinator; }
  [[nodiscard]] ForwardedReads& forwarded_reads() { return forwarded_reads_; }
  // That the log has had no room for so far.
  [[nodiscard]] bool has_proposals(RaftGroupId group) { return of(group).proposal() != nullptr; }

  // Of the groups that are coordinated on this core, and what was counted here since the start.
  struct Totals {
    coord::GroupCounts groups;
    coord::CoordinatorStats stats;
  };
  [[nodiscard]] Totals totals() const;

  // --- the log ---
  // False: a command of a later release.
  [[nodiscard]] bool on_committed(RaftGroupId group, Index index, WallMs timestamp, ByteView command);
  void save(RaftGroupId group, std::vector<std::byte>& out);
  void begin_saving(RaftGroupId group, StateRecords& out, bool everything);
  [[nodiscard]] bool save_some(RaftGroupId group) { return machine(group).coordinator->save_some(); }
  [[nodiscard]] Status load(RaftGroupId group, ByteView state);

  std::uint32_t do_work(Nanos now);
  // Parked requests are answered not_coordinator, and so is everything that comes later.
  void begin_shutdown();

 private:
  struct Machine {
    RaftGroupId group;
    Term term;  // of our leadership; 0: not led here
    std::unique_ptr<coord::Coordinator> coordinator;
  };
  [[nodiscard]] Machine& machine(RaftGroupId group);
  // Follows the Raft group's leadership.
  void follow(Machine& machine);
  // Commands into the log, answers to their calls.
  std::uint32_t flush(Machine& machine);
  void forget_topics(Machine& machine) const;

  CoreContext& context_;
  KnownTopics topics_;
  std::vector<std::unique_ptr<Machine>> machines_;  // by Raft group; null until the group is known here
  ForwardedReads forwarded_reads_{context_, *this};
  IntrusiveList<Call> beginning_;
  IntrusiveList<Call> finishing_;
  Nanos next_topic_check_ = 0;
};

}  // namespace esc::broker
