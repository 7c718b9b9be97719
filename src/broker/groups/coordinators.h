// Passes consumer group requests to the coordinators of this core, and returns their responses. A core has
// one coord::Coordinator for each of its Raft groups.
//
// A delayed call waits in the Coordinator. If its connection closes meanwhile, the response is discarded.
//
// Threading: the broker's core.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "../core/coordinator_table.h"
#include "esc/coord/coordinator.h"
#include "esc/coord/topics.h"
#include "forwarded_reads.h"

namespace esc::broker {

struct Request;

// A request, or part of one, for one coordinator. These calls are allocated on the heap instead of in the
// fixed-size request pool, because they can wait for a long time and there are few of them.
struct CoordinatorCall : RaftGroupCall, RouterOwned, ListNode<CoordinatorCall> {
  // Starts the work. It runs on the leader node, on the core that owns the Raft group. An implementation must
  // either call Coordinators::finish() or pass token() to the coordinator, whose response then completes the
  // call.
  virtual void begin(coord::Coordinator& coordinator) = 0;
  // Returns false to delay begin(). The Raft group's core checks again in each event loop iteration.
  [[nodiscard]] virtual bool may_begin(CoreContext&) { return true; }
  // Returns false to delay the response. The Raft group's core checks again in each event loop iteration.
  [[nodiscard]] virtual bool may_finish(CoreContext&) { return true; }
  // If the call only reads committed offsets, returns the consumer group and member that it reads for.
  // Otherwise returns nullopt. A follower can serve a call that only reads offsets (see ForwardedReads).
  [[nodiscard]] virtual std::optional<OffsetReader> offset_reader() const { return std::nullopt; }
  // Reads the offsets on the Raft group's core, once the replica is known to be current.
  virtual void read_offsets() {}
  // True once the call has been passed to ForwardedReads, which accepts each call only once. Otherwise a
  // leader that cannot confirm its leadership would forward the same call endlessly.
  bool forwarded = false;
  // Handles the result on the request's core. The call is deleted afterwards.
  virtual void finish(Broker& origin) = 0;
  [[nodiscard]] coord::Token token() const { return reinterpret_cast<coord::Token>(this); }

  Request* request = nullptr;
  Coordinators* owner = nullptr;  // the instance on the Raft group's core
  coord::Response answer;
};

// Sends the call to the core of the Raft group that stores the named consumer group.
void submit_coordinator_call(CoreContext& context, std::string_view group,
                             std::unique_ptr<CoordinatorCall> call);
// Sends the call to the core of the given Raft group.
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
  [[nodiscard]] bool still_mirrors(std::uint64_t mirror, std::string_view group) const override;

 private:
  CoreContext& context_;
  ClusterView& cluster_;
};

// Returns false if the offsets belong to a deleted topic. A topic may also just be newer than this core's
// catalog, so it counts as deleted only once the catalog has reached `known_at`.
[[nodiscard]] bool is_current(const ClusterView& cluster, const coord::TopicOffsets& offsets);

// The consumer groups of one Raft group.
class GroupCoordinatorHost final : public CoordinatorHost<coord::Coordinator>,
                                   public replica::TransactionalState {
 public:
  GroupCoordinatorHost(CoreContext& context, const coord::Topics& topics);

  [[nodiscard]] bool has_waiting_commands() const override { return coordinator().proposal() != nullptr; }
  void end_transaction(Index index, WallMs timestamp, std::int64_t producer, bool committed) override {
    coordinator().end_transaction(index, timestamp, producer, committed);
  }
};

class Coordinators {
 public:
  Coordinators(CoreContext& context, peer::Rpc& rpc);

  [[nodiscard]] GroupCoordinatorHost& host(RaftGroupId group) { return hosts_[group]; }
  [[nodiscard]] coord::Coordinator& of(RaftGroupId group) { return hosts_[group].coordinator(); }
  [[nodiscard]] wire::ErrorCode check(RaftGroupId group) { return hosts_.check(group); }

  [[nodiscard]] CoreContext& context() { return context_; }
  void begin(CoordinatorCall& call);
  void finish(CoordinatorCall& call);
  [[nodiscard]] ForwardedReads& forwarded_reads() { return forwarded_reads_; }

  // The consumer groups currently coordinated on this core, and the core's counters since startup.
  struct Totals {
    coord::GroupCounts groups;
    coord::CoordinatorStats stats;
  };
  [[nodiscard]] Totals totals();

  // Drops the coordinator of a replica that is destroyed.
  void forget(RaftGroupId group) { hosts_.erase(group); }
  std::uint32_t do_work(Nanos now);
  // Fails all waiting and future requests with NOT_COORDINATOR (16).
  void begin_shutdown();

 private:
  // Appends pending commands to the Raft log and completes the calls that have a response.
  std::uint32_t flush(GroupCoordinatorHost& host);
  void forget_topics(coord::Coordinator& coordinator) const;

  CoreContext& context_;
  KnownTopics topics_;
  CoordinatorTable<GroupCoordinatorHost> hosts_;
  ForwardedReads forwarded_reads_;
  IntrusiveList<CoordinatorCall> beginning_;
  IntrusiveList<CoordinatorCall> finishing_;
  Nanos next_topic_check_ = 0;
};

}  // namespace esc::broker
