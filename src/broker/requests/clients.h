// The clients that are connected to a core. While others wait for memory, those that hold some and do not go
// on are closed.
//
// Threading: one core. Memory: that of a connection is used again by the next one.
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
  void forget(Connection& connection);  // by the connection, when it is closed and quiet
  [[nodiscard]] std::size_t count() const { return open_; }
  [[nodiscard]] std::map<std::string, std::size_t> count_by_host();
  // The open and the closed connections of kafka.listen.
  [[nodiscard]] ClientHistory history();
  void close_all();
  // Ends the wait of requests that are parked.
  void hurry();
  // The catalog has other users: the connections are to end whose user is not as it was.
  void users_changed() { users_changed_ = true; }
  // Does so, if there are.
  void close_outdated_sessions();
  // Others than before may be idle: the setting has changed.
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
