// A canary is a test record that a leader commits to the topic __esctl_canary to check that a Raft group
// accepts writes. Any client with Describe permission on the cluster can request the check. The topic has a
// partition in each Raft group and is created or extended on demand.
//
//   commit_canaries --CanaryCall--> each core --ProduceCall--> its Raft groups, like a client's batch
//
// At most one canary per Raft group is in flight, and concurrent callers share its outcome.
//
// Threading: one core. Memory: the latest canary of each Raft group.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "admin_call.h"
#include "esc/broker/core_context.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

struct CanaryOutcome {
  bool wanted = false;
  bool known = false;  // true when the following fields are valid
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string failure{};  // a human-readable error message; may be empty
  Nanos took = 0;         // the commit latency, or the time until the timeout
};

// One entry for each Raft group that this node has opened, indexed by id.
using CanaryOutcomes = std::vector<CanaryOutcome>;

// Commits a canary in each Raft group whose entry has `wanted` set, and waits at most `time_limit`. The
// callback `then` receives the outcomes. It runs on the calling core, possibly before this function returns.
void commit_canaries(Router& router, CanaryOutcomes wanted, Nanos time_limit,
                     std::function<void(CanaryOutcomes)> then);

struct CanaryCall : Call, ListNode<CanaryCall> {
  struct Shared {
    CanaryOutcomes outcomes;  // each core accesses only the entries of its own Raft groups
    Nanos time_limit = 0;
  };
  Shared* shared = nullptr;
  Nanos asked = 0;
};

class Canaries {
 public:
  explicit Canaries(CoreContext& context);
  ~Canaries();

  std::uint32_t do_work(Nanos now);
  // Queues a call. This core replies when it has an outcome for each of its own Raft groups that the call
  // selects.
  void enqueue(CanaryCall& call);

 private:
  struct Canary;

  void look_after(Nanos now);  // sends the canaries that calls are waiting for
  void look_after(const replica::RaftGroup& replica, Nanos now);
  void send(RaftGroupId group, const TopicView& topic, PartitionId partition, Nanos now);
  // Handles the result of a canary's write.
  void landed(Canary& canary);
  // Gives the outcome to all calls that wait for this Raft group.
  void settle(RaftGroupId group, CanaryOutcome outcome);
  [[nodiscard]] bool finished(CanaryCall& call, Nanos now);

  void make_partitions(Nanos now);
  // Handles the result of creating or extending the canary topic.
  void made(const AdminCall& call);

  CoreContext& context_;
  IntrusiveList<CanaryCall> waiting_;
  // True if a call or an outcome has arrived since do_work() last checked the waiting calls.
  bool any_update_ = false;
  Nanos look_at_ = 0;  // The time at which do_work() checks the waiting calls even if `any_update_` is false.
  std::vector<std::unique_ptr<Canary>> canaries_;  // the latest canary per Raft group, or null
  bool making_ = false;                            // topic or partition creation is in flight
  Nanos make_again_at_ = 0;
};

}  // namespace esc::broker
