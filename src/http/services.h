// What outlives a request: the way to the cluster, consumers, and what is asked so often that it is kept.
// Each user has his own, so nobody gets what was asked with the rights of another one.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "catalog.h"
#include "changes.h"
#include "consumer.h"
#include "courtesy.h"
#include "esc/auth/node_access.h"
#include "esc/http/site.h"
#include "gate.h"
#include "kafka.h"
#include "producers.h"
#include "relay.h"
#include "shared.h"
#include "state.h"
#include "survey.h"
#include "task.h"

namespace esc::http {

// What all users share. The options outlive it.
struct House {
  House(boost::asio::io_context& context, const SiteOptions& site);

  const SiteOptions& options;
  const std::vector<auth::NodeAccess> node_users;
  Kafka nodes;  // as this node itself: no answer to a request comes from there
  Gate gate;
  Courtesy courtesy;
  Survey survey;
  std::size_t streams = 0;  // answers without an end
  // Each page of events has it from its beginning until its client has it all: so they are counted.
  const std::shared_ptr<void> page = std::make_shared<char>();
};

class Services {
 public:
  static constexpr std::size_t kStreamsMax = 256;  // of the node

  // The house outlives it. `user` may be nobody.
  Services(House& everybody, const std::string& user)
      : house(everybody),
        subject("user " + user),
        options(house.options),
        kafka(house.nodes.context(), options.kafka_address, house.node_users, user),
        producers(kafka),
        consumers(kafka, options.consumer_idle),
        others(house.nodes, options.node),
        catalog(kafka, changes),
        shared(kafka, changes),
        state(kafka, options) {}

  House& house;
  const std::string subject;  // names the user in reports about limits
  const SiteOptions& options;
  Kafka kafka;
  Producers producers;
  Consumers consumers;
  OtherNodes others;
  Changes changes;
  Catalog catalog;
  Shared shared;
  State state;
  bool may_watch = false;  // the cluster, as a broker has said last
};

// Those of all users who have asked for something lately.
class ServicesByUser {
 public:
  static constexpr std::size_t kUsersMax = 256;

  explicit ServicesByUser(House& house) : house_(house) { measuring_.run(measure()); }

  // Empty: who need not log in. Trouble: there are too many others.
  [[nodiscard]] Outcome<std::shared_ptr<Services>> of(const std::string& user);

 private:
  using Clock = std::chrono::steady_clock;
  struct Kept {
    std::shared_ptr<Services> services;
    Clock::time_point asked;
  };
  void forget_idle();
  Task<void> measure();

  House& house_;
  std::map<std::string, Kept> kept_;
  Tasks measuring_;
};

}  // namespace esc::http
