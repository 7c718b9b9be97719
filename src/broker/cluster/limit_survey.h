// Measures how close one core is to each resource limit. It runs once a second, which keeps this work off the
// data path.
//
// Threading: the broker's core.
#pragma once

#include "esc/broker/core_context.h"
#include "esc/obs/http_usage.h"

namespace esc::broker {

class Clients;
class Coordinators;
class Transactions;

class LimitSurvey {
 public:
  LimitSurvey(CoreContext& context, Clients& clients, Coordinators& coordinators, Transactions& transactions)
      : context_(context), clients_(clients), coordinators_(coordinators), transactions_(transactions) {}
  void do_work(Nanos now);

 private:
  void measure_catalog();
  void measure_consumer_groups(RaftGroupId id);
  void measure_transactional_ids(RaftGroupId id);
  void measure_transactions(replica::Participant& participant);
  void measure_event_ids(const replica::RaftGroup& group);
  void measure_connections();
  void measure_http();
  void log_exhausted_inodes();

  CoreContext& context_;
  Clients& clients_;
  Coordinators& coordinators_;
  Transactions& transactions_;
  Nanos next_ = 0;
  obs::HttpUsage::Uses http_;
  obs::LogLimiter inodes_limiter_{.burst = 1, .interval = 600 * kSecond};
};

}  // namespace esc::broker
