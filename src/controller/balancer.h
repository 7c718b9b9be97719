// Runs the catalog::Planner on the leader of Raft group 0, and submits its steps to the AdminQueue.
//
// Threading: the core of Raft group 0.
#pragma once

#include <memory>

#include "admin_queue.h"
#include "esc/catalog/planner.h"

namespace esc::controller {

class Balancer {
 public:
  // `group` is Raft group 0, and `master` is its committed catalog.
  Balancer(const Host& host, const replica::RaftGroup& group, const catalog::Catalog& master,
           AdminQueue& queue)
      : host_(host), group_(group), master_(master), queue_(queue) {}

  // `sized` is the result of InitialSizing::advance(). No Raft group moves or splits before that.
  void do_work(Nanos now, bool sized);
  // Returns true while a new cluster is about to take its replication factor from the configuration files. A
  // topic must not be created first, because reducing its replicas would need a confirmation.
  [[nodiscard]] bool delays_topics(Nanos now) const;
  [[nodiscard]] BalanceStatus status() const;

 private:
  void submit();

  const Host& host_;
  const replica::RaftGroup& group_;
  const catalog::Catalog& master_;
  AdminQueue& queue_;
  Term term_;  // of the leadership to which the following members belong
  Nanos leading_since_ = 0;
  catalog::Planner planner_;
  catalog::Plan plan_;
  Index planned_at_;  // the catalog index of `plan_`
  Nanos next_plan_ = 0;
  std::unique_ptr<AdminBatch> batch_;  // null unless the step is in the queue
  obs::LogLimiter rejection_limiter_{.burst = 1, .interval = 60 * kSecond};
};

}  // namespace esc::controller
