// Owns the client connections of one core. Under memory pressure it closes connections that hold memory
// without making progress.
//
// Threading: one core. Memory: Connection objects are reused.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client_history.h"
#include "connection.h"
#include "connection_mover.h"
#include "esc/base/intrusive_list.h"

namespace esc::broker {

class Clients {
 public:
  explicit Clients(const ConnectionServices& services);
  ~Clients();
  Clients(const Clients&) = delete;
  Clients& operator=(const Clients&) = delete;

  void adopt(io::AcceptedSocket socket);
  void forget(Connection& connection);  // called by a connection once it is fully closed
  // Takes over a connection that a core has detached.
  void attach(MovingConnection& moving);
  // Frees the object of a closed or detached connection.
  void remove(Connection& connection);
  [[nodiscard]] ConnectionMover& mover() { return mover_; }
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
  // Returns the last element of `free_`, which it creates if necessary.
  [[nodiscard]] Connection& next_free();
  // Moves the result of next_free() to the open connections.
  void add(Connection& connection);
  void report_rejection(Errc cause);
  void close_if_outdated(Connection& connection);
  void evict_stalled(Nanos now);

  const ConnectionServices services_;
  CoreContext& context_;
  RequestManager& request_manager_;
  std::vector<std::unique_ptr<Connection>> store_;
  std::vector<Connection*> free_;
  IntrusiveList<Connection> connections_;
  ClientHistory closed_;
  ConnectionMover mover_;
  std::size_t open_ = 0;
  Nanos next_relief_ = 0;
  std::uint64_t quotas_version_ = 0;
  bool users_changed_ = false;
};

// Merges the results of `list` from all cores, with each connection counted once even if it is moving.
void collect_clients(Router& router, ClientHistory (Clients::*list)(),
                     std::function<void(ClientHistory)> done);

}  // namespace esc::broker
