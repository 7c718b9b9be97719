// What outlives a request: the way to the cluster, consumers, and what is asked so often that it is kept.
// Cached responses belong to one user at one client address, because ACLs depend on both.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "catalog.h"
#include "changes.h"
#include "client_address.h"
#include "consumer.h"
#include "courtesy.h"
#include "esc/auth/node_access.h"
#include "esc/http/site.h"
#include "gate.h"
#include "kafka.h"
#include "permissions.h"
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
  const std::shared_ptr<LinkPool> links = std::make_shared<LinkPool>();  // for the requests of clients
  Gate gate;
  const ClientAddresses addresses;
  Courtesy courtesy;
  Survey survey;
  std::size_t streams = 0;  // answers without an end
  // Each page of events has it from its beginning until its client has it all: so they are counted.
  const std::shared_ptr<void> page = std::make_shared<char>();
};

// The state that a user shares between all client addresses.
struct UserServices {
  explicit UserServices(House& house)
      : consumers(house.nodes, house.options.consumer_idle), others(house.nodes, house.options.node) {}

  Producers producers;
  Consumers consumers;
  OtherNodes others;
  Changes changes;
};

// The services for one user at one client address.
class Services {
 public:
  static constexpr std::size_t kStreamsMax = 256;  // of the node

  // `everybody` and `user` outlive this object.
  Services(House& everybody, UserServices& user, const Caller& caller)
      : house(everybody),
        subject("user " + caller.user),
        options(house.options),
        shared_kafka(std::make_shared<Kafka>(house.nodes.context(), options.kafka_address, house.node_users,
                                             caller, house.links)),
        kafka(*shared_kafka),
        producers(user.producers),
        consumers(user.consumers),
        others(user.others),
        changes(user.changes),
        catalog(kafka, changes),
        shared(kafka, changes),
        state(kafka, options) {}

  House& house;
  const std::string subject;  // names the user in reports about limits
  const SiteOptions& options;
  const std::shared_ptr<Kafka> shared_kafka;  // for consumer instances, which can outlive this object
  Kafka& kafka;
  Producers& producers;
  Consumers& consumers;
  OtherNodes& others;
  Changes& changes;
  Catalog catalog;
  Shared shared;
  State state;
  bool may_watch = false;  // the cluster, as a broker has said last
  std::shared_ptr<const Permissions> last_permissions = std::make_shared<Permissions>();
};

// Those of all users who have asked for something lately.
class ServicesByUser {
 public:
  static constexpr std::size_t kUsersMax = 256;
  // Beyond this number of callers, the least recently used one without a request in progress loses its
  // caches.
  static constexpr std::size_t kCallersKept = 512;

  explicit ServicesByUser(House& house) : house_(house) { measuring_.run(measure()); }

  // Empty: who need not log in. Trouble: there are too many others.
  [[nodiscard]] Outcome<std::shared_ptr<Services>> of(const std::string& user, const std::string& host);

 private:
  using Clock = std::chrono::steady_clock;
  template <class T>
  struct Kept {
    std::shared_ptr<T> services;
    Clock::time_point asked;
  };
  void forget_idle();
  void evict_caller();
  Task<void> measure();

  House& house_;
  std::map<std::string, Kept<UserServices>> users_;
  std::map<Caller, Kept<Services>> callers_;
  Tasks measuring_;
};

}  // namespace esc::http
