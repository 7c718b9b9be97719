// One client connection: cuts the byte stream into requests, sends the answers in request order.
//
// A request that lies in one receive buffer is used in place; one that spans buffers is put together in a
// pool buffer, which is large only when many bytes have really come, so that announcing a large size costs
// nothing. A long produce request is never put together (produce_stream.h). Too many unanswered requests, or
// no memory, stop the receive; TCP's window does the rest.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string_view>

#include "authentication.h"
#include "client_history.h"
#include "esc/base/fixed_vector.h"
#include "esc/base/intrusive_list.h"
#include "esc/broker/broker.h"
#include "esc/broker/memory_queue.h"
#include "esc/io/net.h"
#include "quotas.h"

namespace esc::broker {

class FetchSession;
class ProduceStream;

class Connection : public io::ConnectionHandler, public ListNode<Connection> {
 public:
  static constexpr std::size_t kResponsesPerSend = 64;
  static constexpr std::size_t kPiecesPerSend = 256;

  explicit Connection(Broker& broker);
  ~Connection() override;

  void open(io::ConnectionId id, ListenerId listener, Nanos now);
  void on_received(ByteView bytes, io::ReceiveLoan loan) override;
  void on_sent() override;
  void on_closed(Errc reason) override;

  // The answer of one of this connection's requests is final.
  void response_ready() { send_responses(); }
  void close();
  // The login holds no more: takes nothing more, and ends when the answers that are owed have left.
  void end();
  // Takes nothing more, and ends when the client has had the time to read the last pending response.
  void end_soon();
  // Takes nothing more, and ends when so much time has passed.
  void end_after(Nanos wait);
  // Reads nothing more from the client until then. What is here already is served.
  void hold(Nanos until);
  // Sends no response before that time.
  void delay_responses(Nanos until);
  // Ends hold() and delay_responses() early. False: the connection was not held.
  bool let_go();
  // Ends the wait of its parked requests, or of its fetches only.
  void hurry(bool fetches_only = false);
  // Ends a connection that is idle, and looks again when it will be.
  void watch_idle();
  // Memory may have become free.
  void retry();
  // That the client came by.
  [[nodiscard]] ListenerId listener() const { return listener_; }
  [[nodiscard]] const ClientIdentity& client() const { return client_; }
  [[nodiscard]] Nanos opened_at() const { return opened_at_; }
  [[nodiscard]] Authentication& login() { return login_; }
  // The client has logged in.
  void admit(Claim claim);
  // The client id of the first request names the connection in the history.
  void note_client_id(const std::optional<std::string_view>& client_id) {
    if (!has_sent_request_) [[unlikely]]
      note_first_request(client_id.value_or(""));
  }
  void note_software(std::string_view name, std::string_view version);
  // Does nothing unless a client of kafka.listen has sent a request. The nodes' internal clients are left
  // out.
  void add_to(ClientHistory& history, bool is_open) const;
  // No earlier request of this connection is unanswered.
  [[nodiscard]] bool is_first(const Request& request) { return &requests_.front() == &request; }
  [[nodiscard]] MemoryWaiter& memory_waiter() { return memory_waiter_; }

  // What the client reads, see fetch_session.h; null: it says so with each fetch.
  FetchSession* fetch_session = nullptr;
  // Those that count for the client; null: nobody has looked for them.
  std::unique_ptr<ClientQuotas> quotas;
  // Since when the client looks for leaders in vain, 0: it does not. See redirect.h.
  Nanos search_since = 0;
  // As the client has named itself in ApiVersions. See redirect.h.
  bool is_librdkafka = false;

  // For eviction: the memory that it holds because the client does not go on. Who waits for memory itself has
  // no part in that.
  [[nodiscard]] std::size_t held_bytes() const;
  [[nodiscard]] bool sending() const { return sending_; }
  // Since when the client does not go on; asks the kernel about a send that is under way.
  [[nodiscard]] Nanos last_progress(Nanos now);
  // The client has not taken the answers before.
  [[nodiscard]] bool is_behind() const { return context_.env().net.unsent_bytes(id_) > 0; }
  // It got its memory after a long wait.
  [[nodiscard]] bool is_late();

 private:
  struct Stalled {
    ByteView rest;
    io::ReceiveLoan loan;
  };

  // Consumes `bytes` as far as possible; the rest is what a stall left over.
  ByteView consume(ByteView bytes, io::ReceiveLoan loan);
  [[nodiscard]] bool may_start_request() const;
  [[nodiscard]] bool begin_frame(ByteView& bytes);
  void reject_frame(const wire::DecodeError& error);
  void reject_unauthenticated(std::uint32_t frame_bytes);
  void note_first_request(std::string_view client_id);
  void log_in_by_certificate();
  void report_rejected_certificate();
  void close_after_responses();
  [[nodiscard]] bool grow_partial(std::size_t bytes_here);
  [[nodiscard]] Request* add_request(std::uint32_t frame_bytes);
  void start_request(ByteView frame, io::ReceiveLoan loan, ByteSpan assembled);
  [[nodiscard]] bool start_stream();
  void feed_stream(ByteView& bytes);
  void stall(ByteView rest, io::ReceiveLoan loan);
  void send_responses();
  void start_first();
  void drop_partial();
  void abandon_input();

  Broker& broker_;
  CoreContext& context_;
  RequestManager& request_manager_;
  io::ConnectionId id_;
  ListenerId listener_;
  ClientIdentity client_;
  Authentication login_;
  std::unique_ptr<ClientHistory::Labels> labels_;  // null: the history omits this connection
  bool has_sent_request_ = false;
  bool may_show_certificate_ = false;  // nothing has been received: it is not known yet
  MemoryWaiter memory_waiter_;
  IntrusiveList<Request> requests_;  // unanswered, in order
  std::uint32_t request_count_ = 0;
  std::uint64_t request_bytes_ = 0;

  std::array<std::byte, 6> prefix_{};  // the size, and of a long request its API
  std::uint32_t prefix_bytes_ = 0;
  std::uint32_t frame_bytes_ = 0;    // announced size of the frame being received, 0: between frames
  std::uint32_t lead_bytes_ = 0;     // of the frame, in the prefix
  bool streamed_ = false;            // the frame is a long produce request...
  ProduceStream* stream_ = nullptr;  // ...which this takes, once it has begun
  ByteSpan partial_;                 // pool buffer
  std::uint32_t partial_used_ = 0;

  FixedVector<Stalled, 64> stalled_;
  bool receive_paused_ = false;
  bool closing_ = false;
  bool deaf_ = false;  // what still comes is not for this node; the connection ends with the last answer...
  Nanos end_at_ = 0;   // ...or then, if this is set
  Nanos held_until_ = 0;  // 0: it is not
  bool lingers_ = false;  // the connection stays open for a moment after its last response
  bool in_consume_ = false;
  bool sending_ = false;
  std::uint32_t responses_in_send_ = 0;
  std::size_t sending_bytes_ = 0;
  Nanos opened_at_ = 0;
  Nanos last_progress_ = 0;
  std::uint64_t acknowledged_bytes_ = 0;  // when last_progress() asked
  io::Timer idle_timer_;                  // armed while the connection is open
  io::Timer response_timer_;              // armed while responses are delayed
};

}  // namespace esc::broker
