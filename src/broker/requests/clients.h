// Owns the client connections of one core. Under memory pressure it closes connections that hold memory
// without making progress.
//
// Threading: one core. Memory: Connection objects are reused.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client_history.h"
#include "esc/base/intrusive_list.h"
#include "esc/broker/broker.h"

namespace esc::broker {

class Clients {
 public:
  explicit Clients(Broker& broker);
  ~Clients();
  Clients(const Clients&) = delete;
  Clients& operator=(const Clients&) = delete;

  void adopt(io::AcceptedSocket socket);
  void forget(Connection& connection);  // called by a connection once it is fully closed
  [[nodiscard]] std::size_t count() const { return open_; }
  [[nodiscard]] std::map<std::string, std::size_t> count_by_host();
  // Returns a summary of the open and closed connections that were accepted on the kafka.listen address.
  [[nodiscard]] ClientHistory history();
  // Returns a summary of the open connections of all listeners.
  [[nodiscard]] ClientHistory connected();
  void close_all();
  // Ends the throttling of all connections and completes their delayed requests immediately.
  void hurry();
  // Notes that a user account was modified or deleted. The next close_outdated_sessions() then checks all
  // connections.
  void users_changed() { users_changed_ = true; }
  // Closes each connection whose user account was modified or deleted after the client authenticated.
  void close_outdated_sessions();
  // Rechecks all connections after the idle timeout setting has changed.
  void watch_idle();
  void do_work(Nanos now);

 private:
  void evict_stalled(Nanos now);

  Broker& broker_;
  CoreContext& context_;
  RequestManager& request_manager_;
  std::vector<std::unique_ptr<Connection>> store_;
  std::vector<Connection*> free_;
  IntrusiveList<Connection> connections_;
  ClientHistory closed_;
  std::size_t open_ = 0;
  Nanos next_relief_ = 0;
  std::uint64_t quotas_version_ = 0;
  bool users_changed_ = false;
};

}  // namespace esc::broker
