// Moves client connections from this core (the source) to another core (the target), one at a time
// (docs/decisions/0056). A move has three phases:
//
//   offering      the target decides whether it can take the connection, which is served as usual
//   draining      the connection stops reading between two requests and completes the pending ones
//   transferring  the target attaches the connection, or declines, in which case the source attaches it again
//
// Threading: one core. The target has exclusive access to `call_` until it replies.
#pragma once

#include <memory>

#include "core_affinity.h"
#include "esc/broker/core_context.h"

namespace esc::broker {

class Clients;
class Connection;
struct ConnectionServices;
struct MovingConnection;

class ConnectionMover {
 public:
  ConnectionMover(Clients& clients, const ConnectionServices& services);
  ~ConnectionMover();
  ConnectionMover(const ConnectionMover&) = delete;
  ConnectionMover& operator=(const ConnectionMover&) = delete;

  // Starts a move if the connection has completed a window that calls for one.
  void consider(Connection& connection);
  // Abandons the move of a connection that has closed.
  void forget(const Connection& connection);
  void do_work(Nanos now);
  [[nodiscard]] bool idle() const { return phase_ == Phase::idle; }
  // Returns the XOR of the random ids of all transfers from and to this core. The values of all cores cancel
  // out if each connection was on exactly one core when they were read.
  [[nodiscard]] std::uint64_t transfer_digest() const { return transfer_digest_; }

 private:
  enum class Phase : std::uint8_t { idle, offering, draining, transferring };
  struct MoveCall : Call {
    double connection_load = 0;
    double source_load = 0;
    std::size_t source_connections = 0;
    std::size_t session_bytes = 0;  // the size of the fetch session
    bool accepted = false;          // the target's response to the offer
    Index catalog_index;            // the last catalog change that the source has applied
    std::uint64_t transfer_id = 0;
    std::unique_ptr<MovingConnection> connection;  // null once a core has attached it
  };

  void finish_offer(const MoveCall& call);
  void drain(Nanos now);
  void finish_transfer(MoveCall& call);

  void receive_offer(MoveCall& call);
  void receive_transfer(MoveCall& call);
  [[nodiscard]] bool has_room(const MoveCall& call) const;
  void attach(MoveCall& call);

  Clients& clients_;
  const ConnectionServices& services_;
  CoreContext& context_;
  CoreLoad load_;
  Phase phase_ = Phase::idle;
  Connection* connection_ = nullptr;  // null after the connection has closed or left this core
  Nanos drain_deadline_ = 0;
  MoveCall call_;
  std::uint64_t transfer_digest_ = 0;
};

}  // namespace esc::broker
