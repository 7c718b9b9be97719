// Whether groups store events, for whoever may describe the cluster: in each group that this node leads, an
// event is committed in the topic __esctl_canary. The topic, and a partition of it for every group, are made
// when they are missing.
//
//   commit_canaries --CanaryCall--> each core --ProduceCall--> its groups, as the batch of a client
//
// However many ask, one such event is under way in a group, and who asks meanwhile gets its outcome.
//
// Threading: one core. Memory: the last event of each group that somebody has asked for.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "admin_requests.h"
#include "esc/broker/core_context.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

struct CanaryOutcome {
  bool wanted = false;
  bool known = false;  // what follows
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string failure{};  // for people, beside the code; may be empty
  Nanos took = 0;         // the event, or waiting for it in vain
};

// By group, as far as this node has it.
using CanaryOutcomes = std::vector<CanaryOutcome>;

// Finds out what is wanted within so much time. `then` runs on this core, within the call at the earliest.
void commit_canaries(Router& router, CanaryOutcomes wanted, Nanos time_limit,
                     std::function<void(CanaryOutcomes)> then);

struct CanaryCall : Call {
  std::span<CanaryOutcome> outcomes;  // each core touches those of its own groups
  Nanos time_limit = 0;
  Nanos asked = 0;
};

class Canaries {
 public:
  explicit Canaries(CoreContext& context);
  ~Canaries();

  std::uint32_t do_work(Nanos now);
  // Replied to when all that is wanted of this core's groups is known.
  void enqueue(CanaryCall& call);

 private:
  struct Canary;

  void look_after(Nanos now);  // what somebody waits for
  void look_after(RaftGroupId group, Nanos now);
  void send(RaftGroupId group, const TopicView& topic, PartitionId partition, Nanos now);
  void landed(Canary& canary);
  void settle(RaftGroupId group, CanaryOutcome outcome);
  [[nodiscard]] bool finished(CanaryCall& call, Nanos now);

  void make_partitions(Nanos now);
  void made(const AdminOutcome& outcome);

  CoreContext& context_;
  IntrusiveList<Call> waiting_;
  bool any_update_ = false;  // for somebody who waits, since the last look at all of them
  Nanos look_at_ = 0;        // again, without any
  std::vector<std::unique_ptr<Canary>> canaries_;  // the last one, by group; null: none yet
  bool making_ = false;                            // the topic, or partitions of it
  Nanos make_again_at_ = 0;
};

}  // namespace esc::broker
