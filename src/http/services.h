// The state that HTTP handlers keep between requests: Kafka clients, consumer instances and caches. Each
// combination of user, user groups and client address has its own caches, because ACLs depend on all three.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "auth/authenticator.h"
#include "auth/caller_permissions.h"
#include "auth/client_address.h"
#include "auth/single_sign_on.h"
#include "console/response_cache.h"
#include "esc/async_client/changes.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/producers.h"
#include "esc/async_client/topic_directory.h"
#include "esc/http/site.h"
#include "esc/monitor/state.h"
#include "esc/monitor/survey.h"
#include "esc/search/scan_throttle.h"
#include "names.h"
#include "rest/consumer.h"
#include "rest/relay.h"

namespace esc::http {

// The state that all users share. The options must outlive it.
struct SharedServices {
  SharedServices(boost::asio::io_context& context, const SiteOptions& site);

  const SiteOptions& options;
  const monitor::LocalNode local;
  async_client::Connector connector;
  // A Kafka client that authenticates as the node itself. The responses that it receives are not filtered by
  // any user's ACLs, so a handler must not pass them on to HTTP clients.
  Kafka nodes;
  const std::shared_ptr<async_client::LinkPool> links =
      std::make_shared<async_client::LinkPool>();  // broker connections used on behalf of HTTP clients
  HttpAuthenticator http_authenticator;
  SingleSignOn single_sign_on;
  const ClientAddresses addresses;
  search::ScanThrottle scan_throttle;
  monitor::Survey survey;
  std::size_t streams = 0;  // the number of open streams
  // Counts the running requests that read a page of records. These requests divide one memory budget among
  // themselves. Each request holds a copy of this pointer until its response is sent, and use_count() counts
  // the copies.
  const std::shared_ptr<void> page = std::make_shared<char>();
};

// The state of one user that does not depend on the address from which the user connects.
struct UserServices {
  explicit UserServices(SharedServices& shared_services)
      : consumers(shared_services.nodes, shared_services.options.consumer_idle),
        others(shared_services.nodes, shared_services.options.node) {}

  async_client::Producers producers;
  Consumers consumers;
  OtherNodes others;
  async_client::Changes changes;
};

// The services for one user at one client address.
class Services {
 public:
  static constexpr std::size_t kStreamsMax = 256;  // the limit on open streams, for all users of the node

  // `everybody` and `user` outlive this object.
  Services(SharedServices& everybody, UserServices& user, const async_client::Caller& caller)
      : shared_services(everybody),
        subject("user " + caller.user),
        options(shared_services.options),
        shared_kafka(std::make_shared<Kafka>(shared_services.connector, caller, shared_services.links)),
        kafka(*shared_kafka),
        producers(user.producers),
        consumers(user.consumers),
        others(user.others),
        changes(user.changes),
        catalog(kafka, changes),
        shared(kafka, changes),
        state(kafka, shared_services.local) {}

  SharedServices& shared_services;
  const std::string subject;  // names the user in reports about limits
  const SiteOptions& options;
  // Owns `kafka`. Consumer instances share the ownership, because they can outlive this object.
  const std::shared_ptr<Kafka> shared_kafka;
  Kafka& kafka;
  async_client::Producers& producers;
  Consumers& consumers;
  OtherNodes& others;
  async_client::Changes& changes;
  async_client::TopicDirectory catalog;
  ResponseCache shared;
  monitor::State state;
  bool may_watch = false;  // true if the user had Describe permission on the cluster at the last check
  std::shared_ptr<const monitor::Permissions> last_permissions = std::make_shared<monitor::Permissions>();
};

// Creates and caches the Services of each recent caller. A caller is a combination of user, user groups and
// client address.
class ServicesByUser {
 public:
  static constexpr std::size_t kUsersMax = 256;  // the limit on users that are active at the same time
  // The number of callers whose Services are cached. When the cache is full, it evicts the least recently
  // seen caller that has no request in progress.
  static constexpr std::size_t kCallersKept = 512;

  explicit ServicesByUser(SharedServices& shared_services) : shared_services_(shared_services) {
    measuring_.run(measure());
  }

  // Returns the Services for this user at the client address `host`, and creates them if necessary. Fails if
  // kUsersMax other users are active. Anonymous clients are exempt from that limit.
  [[nodiscard]] Outcome<std::shared_ptr<Services>> of(const AuthenticatedUser& visitor,
                                                      const std::string& host);

 private:
  using Clock = std::chrono::steady_clock;
  template <class T>
  struct Kept {
    std::shared_ptr<T> services;
    Clock::time_point asked;
  };
  void forget_idle();
  void evict_caller();
  // True if the user has a request in progress or a consumer instance.
  [[nodiscard]] bool is_active(const std::string& user) const;
  // Drops the least recently seen user that is not active. Returns false if there is none.
  [[nodiscard]] bool evict_user();
  // Once a second, drops idle callers and updates the usage metrics for streams, users and consumer
  // instances.
  Task<void> measure();

  SharedServices& shared_services_;
  std::map<std::string, Kept<UserServices>> users_;
  std::map<async_client::Caller, Kept<Services>> callers_;
  Tasks measuring_;
};

}  // namespace esc::http
