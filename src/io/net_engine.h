// Implements connections with multishot accept and receive and one send at a time. Closing
// first cancels a connection's kernel requests, and calls on_closed() when they have completed.
//
// Only run_deferred() and try_detach() free a slot, so callbacks may safely call any other method.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "connection_table.h"
#include "esc/base/intrusive_list.h"
#include "esc/io/kernel_loop.h"
#include "esc/io/net.h"
#include "name_resolver.h"
#include "receive_buffers.h"
#include "request_queue.h"
#include "socket.h"
#include "timer_heap.h"

namespace esc::io {

// The additional settings of a peer connection (see transport.h). Client connections use the defaults.
struct Link {
  TransportHandler* handler = nullptr;
  std::uint32_t silence_ms = 0;
};

class NetEngine {
 public:
  NetEngine(RequestQueue& requests, TimerHeap& timers, const LoopOptions& options, LoopStats& stats);
  NetEngine(const NetEngine&) = delete;
  NetEngine& operator=(const NetEngine&) = delete;
  ~NetEngine();
  [[nodiscard]] Status open();

  [[nodiscard]] Result<std::uint16_t> listen(const std::string& host, std::uint16_t port, ListenerId listener,
                                             AcceptHandler& handler, bool for_links = false);
  void stop_listening(bool for_links = false);
  [[nodiscard]] std::expected<ConnectionId, Errc> adopt(AcceptedSocket socket, ConnectionHandler& handler,
                                                        Link link = {});
  [[nodiscard]] std::expected<ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                                          ConnectionHandler& handler, Link link = {});
  void send(ConnectionId id, std::span<const iovec> pieces);
  void pause_receive(ConnectionId id);
  void resume_receive(ConnectionId id);
  void release(ReceiveLoan loan);
  void close(ConnectionId id);
  void reset_on_close(ConnectionId id);
  void detach(ConnectionId id);
  [[nodiscard]] std::optional<DetachedConnection> try_detach(ConnectionId id);
  void allow_zero_copy(ConnectionId id);
  [[nodiscard]] std::uint64_t acknowledged_bytes(ConnectionId id);
  [[nodiscard]] std::uint64_t unsent_bytes(ConnectionId id);
  // Returns a lower bound of the time since the kernel last received data.
  [[nodiscard]] Nanos input_age(ConnectionId id);
  [[nodiscard]] std::string peer_address(ConnectionId id);

  // Finds the prepared sends whose completions need not end a wait, and makes them non-blocking, so that each
  // completes during its submission. Returns their number.
  [[nodiscard]] std::uint32_t make_sends_quiet();

  void complete_accept(const Completion& completion);
  void complete_receive(const Completion& completion);
  void complete_send(const Completion& completion);
  void complete_connect(const Completion& completion);

  [[nodiscard]] int socket_of(const Completion& completion) { return owner_of(completion).fd; }

  // Finishes closing the connections that have no kernel requests left, and restarts receives that were
  // waiting for buffers. Returns the number of connections closed.
  std::uint32_t run_deferred(Nanos now);

  [[nodiscard]] std::uint32_t connections_open() const { return table_.open(); }
  [[nodiscard]] std::uint32_t buffers_lent() const {
    return clients_.buffers.lent() + short_buffers_.lent() + links_.buffers.lent();
  }

 private:
  struct Listener {
    NetEngine* engine = nullptr;
    std::uint32_t index = 0;
    int fd = -1;  // -1 after stop_listening
    ListenerId id;
    bool for_links = false;
    AcceptHandler* handler = nullptr;
    Timer retry;  // delays the next accept after an error such as EMFILE
  };

  // A pool of receive buffers with its wait list. Clients and peers have separate pools.
  struct Intake {
    ReceiveBuffers buffers;
    IntrusiveList<Connection> starved{};  // connections that wait for a free buffer
  };

  // A pending connection to a host name. It has no socket until the name is resolved.
  struct NamedDial {
    ConnectionId connection;
    std::string host;
    std::uint16_t port = 0;
    std::uint32_t silence_ms = 0;    // see Link::silence_ms
    std::size_t addresses_left = 0;  // addresses that have not been tried yet
  };

  void arm_accept(Listener& listener);
  void prepare_connect(Connection& connection, const SocketAddress& address);
  [[nodiscard]] std::expected<ConnectionId, Errc> connect_by_name(const std::string& host, std::uint16_t port,
                                                                  ConnectionHandler& handler, Link link);
  [[nodiscard]] Connection* take_slot(int fd, ConnectionHandler& handler, Link link);
  [[nodiscard]] NamedDial* find_named(const Connection& connection);
  void advance_named();
  void connect_to(Connection& connection, NamedDial& dial, SocketAddress address);
  void try_next_address(Connection& connection, NamedDial& dial);
  [[nodiscard]] Liveness liveness_of(std::uint32_t silence_ms) const {
    return {.timeout_ms = silence_ms > 0 ? silence_ms : options_.tcp_user_timeout_ms,
            .watched = silence_ms > 0};
  }
  [[nodiscard]] Intake& intake_of(const Connection& connection) {
    return connection.link != nullptr ? links_ : clients_;
  }
  void arm_receive(Connection& connection);
  void arm_short_receive(Connection& connection);
  void arm_any_receive(Connection& connection);
  void feed_starved();
  [[nodiscard]] std::uint32_t first_loan(const Connection& connection) const;
  void cancel(std::uint64_t tag, int fd);
  void cancel_receive(Connection& connection);
  void load_pieces(Connection& connection, std::span<const iovec> pieces);
  void prepare_send(Connection& connection);
  void consume_sent(Connection& connection, std::uint64_t bytes);
  void drop_pieces(Connection& connection);
  [[nodiscard]] bool wants_zero_copy(const Connection& connection) const;
  void complete_notification(Connection& connection, std::int32_t usage);
  void end_zero_copy(Connection& connection, bool copied);
  void finish_send(Connection& connection);
  static void abandon_unacknowledged(Connection& connection);
  void begin_close(Connection& connection, Errc reason);
  void close_when_quiet(Connection& connection);
  void finish(Connection& connection);
  [[nodiscard]] Connection& owner_of(const Completion& completion);

  RequestQueue& requests_;
  TimerHeap& timers_;
  const LoopOptions& options_;
  LoopStats& stats_;
  Nanos now_ = 0;
  ConnectionTable table_;
  Intake clients_;                // declared after table_, whose connections it lists
  ReceiveBuffers short_buffers_;  // reserve for clients when their regular buffers are all in use
  Intake links_;
  GatherPool gather_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  IntrusiveList<Connection> closed_;  // closing or detaching, with no kernel requests left
  NameResolver names_;
  std::vector<NamedDial> named_;
  Timer name_timer_;  // armed while names are being looked up
};

}  // namespace esc::io
