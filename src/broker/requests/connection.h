// One Kafka client connection. It splits the byte stream into frames (size-prefixed requests), starts them in
// order (request_order.h), and sends the responses in the same order.
//
// A request that lies entirely in one receive buffer is processed there without a copy. A request that spans
// buffers is assembled in a pool buffer that grows as the data arrives. A client that sends only a large size
// prefix therefore occupies little memory. A large Produce request is streamed instead (produce_stream.h).
// The connection stops reading when it has too many pending requests or no memory, and TCP flow control then
// slows the client.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "authentication.h"
#include "client_history.h"
#include "core_affinity.h"
#include "esc/base/fixed_vector.h"
#include "esc/base/intrusive_list.h"
#include "esc/broker/memory_queue.h"
#include "esc/broker/request_manager.h"
#include "esc/io/net.h"
#include "quotas.h"
#include "request_order.h"

namespace esc::broker {

class Clients;
class FetchSession;
class FetchSessions;
class ProduceStream;
struct ProducePath;

// The components that the connections of one core use.
struct ConnectionServices {
  CoreContext& context;
  RequestManager& request_manager;
  Authenticator& authenticator;
  Quotas& quotas;
  FetchSessions& fetch_sessions;
  const ProducePath& produce_path;
};

// The state of a connection between two cores. It refers to no memory of either core.
struct MovingConnection {
  MovingConnection();
  ~MovingConnection();

  io::DetachedConnection stream;
  ListenerId listener;
  ClientIdentity client;
  Authentication login;
  std::unique_ptr<ClientHistory::Labels> labels;
  std::unique_ptr<ClientQuotas> quotas;
  std::unique_ptr<CoreAffinity> affinity;
  std::unique_ptr<FetchSession> fetch_session;
  Nanos opened_at = 0;
  Nanos last_progress = 0;
  Nanos search_since = 0;
  Nanos batch_rejected_at = 0;
  bool is_librdkafka = false;
};

class Connection : public io::ConnectionHandler, public ListNode<Connection> {
 public:
  static constexpr std::size_t kResponsesPerSend = 64;
  static constexpr std::size_t kPiecesPerSend = 256;

  Connection(Clients& clients, const ConnectionServices& services);
  ~Connection() override;

  void open(io::ConnectionId id, ListenerId listener, Nanos now);
  void on_received(ByteView bytes, io::ReceiveLoan loan) override;
  void on_sent() override;
  bool on_sent_may_wait() override;
  void on_closed(Errc reason) override;

  // Sends the completed responses. Called whenever a request completes.
  void response_ready(const Request& request);
  void close();
  // Revokes the authentication, ignores further input, and closes after sending the pending responses.
  void end();
  // Ignores further input and closes once the client has had time to read the last pending response.
  void end_soon();
  // Ignores further input and closes after `wait`.
  void end_after(Nanos wait);
  // Stops reading until the given time. Requests already received are still served.
  void hold(Nanos until);
  // Holds back all responses until the given time.
  void delay_responses(Nanos until);
  // Ends hold() and delay_responses() early. Returns false if no hold() was in effect.
  bool let_go();
  // Completes the delayed requests immediately. If `fetches_only` is true, only Fetch requests are affected.
  void hurry(bool fetches_only = false);
  // Closes the connection if it is idle, and otherwise schedules the next check.
  void watch_idle();
  // Resumes processing stalled input, for example after memory was freed.
  void retry();
  // Returns the listener that accepted this connection.
  [[nodiscard]] ListenerId listener() const { return listener_; }
  // Returns the options of that listener, or null if it is the first listener or the admin socket.
  [[nodiscard]] const AdditionalListener* additional_listener() const;
  [[nodiscard]] const ClientIdentity& client() const { return client_; }
  [[nodiscard]] Nanos opened_at() const { return opened_at_; }
  [[nodiscard]] Authentication& login() { return login_; }
  // Sets the client's identity after successful authentication.
  void admit(Claim claim);
  // Returns true if the current settings make the claim that of an administrator on this connection.
  [[nodiscard]] bool is_administrator(const Claim& claim) const;
  // Records the client id of the first request for ClientHistory.
  void note_client_id(const std::optional<std::string_view>& client_id) {
    if (!has_sent_request_) [[unlikely]]
      note_first_request(client_id.value_or(""));
  }
  void note_software(std::string_view name, std::string_view version);
  // Adds this connection to `history`, provided that the client has sent a request.
  // The nodes' internal clients are omitted.
  void add_to(ClientHistory& history, bool is_open) const;
  // Returns true if `request` is the oldest pending request of this connection.
  [[nodiscard]] bool is_first(const Request& request) { return &requests_.front() == &request; }
  // Returns true if a request has failed in a way that closes the connection.
  [[nodiscard]] bool has_dropped_request() const { return order_.has_ended(); }
  [[nodiscard]] MemoryWaiter& memory_waiter() { return memory_waiter_; }

  // The incremental fetch session (fetch_session.h), or null if there is none.
  FetchSession* fetch_session = nullptr;
  // The quotas that apply to the client, or null if they have not been looked up.
  std::unique_ptr<ClientQuotas> quotas;
  // The time of the client's first unsuccessful attempt to find a leader, or 0 if there is no such attempt.
  // If the attempts keep failing, the node disconnects the client (see redirect.h).
  Nanos search_since = 0;
  // The last time at which a batch got a retriable error before it reached its Raft group, or 0.
  Nanos batch_rejected_at = 0;
  // True if the client identified itself as librdkafka in ApiVersions. See redirect.h.
  bool is_librdkafka = false;

  // Returns the number of buffer bytes that cannot be freed until the client sends or reads more data. Under
  // memory pressure, the Clients class uses this number to choose connections to close. Input buffers do not
  // count while the connection itself waits for memory.
  [[nodiscard]] std::size_t held_bytes() const;
  [[nodiscard]] bool sending() const { return sending_; }
  // Returns the time at which the client last sent or accepted data. During a send, the function queries the
  // kernel for newly acknowledged bytes.
  [[nodiscard]] Nanos last_progress(Nanos now);
  // Returns true if earlier responses are still in the socket's send buffer.
  [[nodiscard]] bool is_behind() const { return context_.env().net.unsent_bytes(id_) > 0; }
  // Returns true if the connection or its oldest request had a long wait for memory.
  [[nodiscard]] bool is_late();

  // --- moving to another core, implemented in connection_detach.cpp ---
  //
  // Counts the cores that serve a Produce or Fetch request. `parts` is indexed by core.
  template <class Parts, class Used>
  void count_calls(const Parts& parts, Used used) {
    if (parts.size() == 1) return;
    for (std::uint32_t core = 0; core < parts.size(); ++core) {
      if (std::invoke(used, parts[core])) count_call(CoreId(core));
    }
  }
  // Returns the counts. A call must have been counted.
  [[nodiscard]] CoreAffinity& affinity() { return *affinity_; }
  // Starts or continues to drain the connection. Once it has no request and no unprocessed input, returns its
  // state and leaves this object unused. Until then it returns null, and the caller must call it in each loop
  // iteration or call cancel_move().
  [[nodiscard]] std::unique_ptr<MovingConnection> try_detach();
  void cancel_move();
  // Works like open(), but takes the state from `moving`.
  void attach(io::ConnectionId id, MovingConnection& moving);

  // Returns the longest time for which input of the current request has waited for this node since the last
  // call.
  [[nodiscard]] Nanos take_frame_delay() { return std::exchange(frame_delay_, 0); }

 private:
  void record_latency(Request& request);
  // Received bytes that cannot be processed yet, and the receive buffer that holds them.
  struct Stalled {
    ByteView rest;
    io::ReceiveLoan loan;
  };

  void reset(io::ConnectionId id, ListenerId listener);
  void count_call(CoreId core);
  [[nodiscard]] bool pauses_for_move();
  void pause_receive();
  // Consumes as much of `bytes` as possible and returns the rest.
  ByteView consume(ByteView bytes, io::ReceiveLoan loan);
  [[nodiscard]] bool may_start_request() const;
  [[nodiscard]] bool begin_frame(ByteView& bytes);
  void reject_frame(const wire::DecodeError& error);
  void reject_unauthenticated(std::uint32_t frame_bytes);
  void note_first_request(std::string_view client_id);
  void authenticate_by_certificate();
  void report_rejected_certificate();
  void close_after_responses();
  [[nodiscard]] bool grow_partial(std::size_t bytes_here);
  [[nodiscard]] Request* add_request(std::uint32_t frame_bytes);
  void start_request(ByteView frame, io::ReceiveLoan loan, ByteSpan assembled);
  [[nodiscard]] bool is_turn_of(const ApiRules& api) const;
  void take_turn(Request& request, const ApiRules& api);
  // Starts the requests whose turn has come.
  void start_waiting();
  [[nodiscard]] bool start_stream();
  void feed_stream(ByteView& bytes);
  // Keeps `rest` for retry() and pauses reading. Closes the connection if `stalled_` is full.
  void stall(ByteView rest, io::ReceiveLoan loan);
  void send_responses();
  // Starts the oldest pending request if it was waiting for the earlier requests to finish.
  void start_first();
  void drop_partial();
  void abandon_input();

  Clients& clients_;
  const ConnectionServices& services_;
  CoreContext& context_;
  RequestManager& request_manager_;
  io::ConnectionId id_;
  ListenerId listener_;
  ClientIdentity client_;
  Authentication login_;
  std::unique_ptr<ClientHistory::Labels> labels_;  // null if ClientHistory omits this connection
  std::unique_ptr<CoreAffinity> affinity_;         // null until a call is counted
  bool moving_ = false;                            // the connection is being drained for a move
  bool has_sent_request_ = false;
  // True if the connection must check for a client certificate when the first data arrives.
  bool may_show_certificate_ = false;
  MemoryWaiter memory_waiter_;
  IntrusiveList<Request> requests_;  // pending requests, oldest first
  std::uint32_t request_count_ = 0;
  std::uint32_t waiting_count_ = 0;  // the newest pending requests, which have not started
  RequestOrder order_;
  std::uint64_t request_bytes_ = 0;

  std::array<std::byte, 6> prefix_{};  // the size prefix and, for a large request, the API key
  std::uint32_t prefix_bytes_ = 0;
  std::uint32_t frame_bytes_ = 0;  // size of the frame being received, or 0 between frames
  // The number of bytes in prefix_ that follow the size prefix and thus belong to the request itself.
  std::uint32_t lead_bytes_ = 0;
  bool streamed_ = false;            // the frame is a large Produce request
  ProduceStream* stream_ = nullptr;  // consumes a streamed frame; null until it starts
  ByteSpan partial_;                 // pool buffer in which a request is assembled
  std::uint32_t partial_used_ = 0;

  FixedVector<Stalled, 64> stalled_;
  Nanos input_at_ = 0;       // the arrival of the oldest unprocessed input
  Nanos first_byte_at_ = 0;  // of the current frame
  Nanos frame_delay_ = 0;
  Nanos throttled_until_ = 0;  // earlier waits were caused by a quota
  bool receive_paused_ = false;
  bool closing_ = false;
  bool discards_input_ = false;  // input is discarded, and the connection closes after the last response
  Nanos end_at_ = 0;             // close time set by end_after(), or 0
  Nanos held_until_ = 0;         // end of the current hold(), or 0
  bool lingers_ = false;         // the connection stays open for a moment after its last response
  bool in_consume_ = false;
  bool sending_ = false;
  std::uint32_t responses_in_send_ = 0;
  std::size_t sending_bytes_ = 0;
  Nanos opened_at_ = 0;
  Nanos last_progress_ = 0;
  std::uint64_t acknowledged_bytes_ = 0;  // bytes acknowledged by TCP at the previous last_progress()
  io::Timer idle_timer_;                  // armed while the connection is open
  io::Timer response_timer_;              // armed while responses are delayed
};

}  // namespace esc::broker
