// One connection between nodes, with or without TLS. It sits between the inner Transport and the owner, the
// handler that works with plaintext. Its states are:
//   outgoing:  connects -> shakes_hands -> open,  or  connects -> plain
//   incoming:  listens  -> shakes_hands -> open,  or  listens  -> plain
//
// If the peer rejects an outgoing handshake, the link may retry once with the other secret or in plaintext.
// In the state `leaves`, the owner has closed the connection, or it has failed and is sending a final alert.
//
// The handshake runs in steps on another thread. A close during a step is handled after the step has finished
// and the earlier bytes have been read.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/tls/tls_transport.h"
#include "gathered.h"
#include "handshake.h"
#include "session.h"

namespace esc::tls {

// The state of an accepted or detached connection. The holder of the wrapping AcceptedSocket owns it until a
// TlsTransport adopts it.
struct Handover {
  io::AcceptedSocket inner;
  bool is_new = false;               // no bytes have been received yet
  std::unique_ptr<Session> session;  // null for a new or plaintext connection

  [[nodiscard]] static io::AcceptedSocket wrap(std::unique_ptr<Handover> handover) {
    const ListenerId listener = handover->inner.listener;
    return {.handle = reinterpret_cast<std::intptr_t>(handover.release()), .listener = listener};
  }
  [[nodiscard]] static std::unique_ptr<Handover> unwrap(io::AcceptedSocket socket) {
    return std::unique_ptr<Handover>(reinterpret_cast<Handover*>(socket.handle));
  }
};

class Link final : public io::TransportHandler, private Handshake::Owner {
 public:
  using Way = TlsTransport::Way;
  Link(TlsTransport& transport, std::uint32_t slot)
      : transport_(transport), id_{slot, 0}, handshake_(transport.inner_, transport.give_away_, *this) {}
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  [[nodiscard]] std::expected<io::ConnectionId, Errc> adopt(Handover& handover, io::TransportHandler& handler,
                                                            std::uint32_t silence_ms);
  [[nodiscard]] std::expected<io::ConnectionId, Errc> dial(const std::string& host, std::uint16_t port,
                                                           Way way, io::TransportHandler& handler,
                                                           std::uint32_t silence_ms);
  [[nodiscard]] bool is(io::ConnectionId id) const { return handler_ != nullptr && id_ == id; }
  [[nodiscard]] io::ConnectionId inner() const { return inner_; }
  [[nodiscard]] bool is_plain() const { return state_ == State::plain; }
  [[nodiscard]] bool is_open() const { return state_ == State::open; }
  void send(std::span<const struct iovec> pieces);
  void detach();
  void close();
  void leave_if_plain();

  // io::TransportHandler, called by the inner Transport
  void on_received(ByteView bytes, io::ReceiveLoan loan) override;
  void on_sent() override;
  bool on_sent_may_wait() override;
  void on_closed(Errc reason) override;
  void on_connected() override;
  void on_detached(io::AcceptedSocket socket) override;
  void on_zero_copy_ended(bool copied) override { handler_->on_zero_copy_ended(copied); }

 private:
  enum class State : std::uint8_t { connects, listens, shakes_hands, open, plain, leaves };

  void begin(io::ConnectionId inner, io::TransportHandler& handler, State state);
  void begin_plainly();
  void demand_tls();
  void begin_handshake(Session::Role role);
  void on_step() override;
  void begin_records();
  void receive(ByteView bytes, io::ReceiveLoan loan);
  void push();
  void answered();
  void leave();
  [[nodiscard]] std::optional<Way> other_way(Errc reason) const;
  [[nodiscard]] bool dials_again(Errc reason);
  void explain(Errc reason);
  void end();
  [[nodiscard]] io::TransportHandler& finish();

  TlsTransport& transport_;
  io::ConnectionId id_;
  io::ConnectionId inner_;
  io::TransportHandler* handler_ = nullptr;  // null while this object is unused
  std::unique_ptr<Session> session_;         // null for plaintext, and before the handshake starts
  Handshake handshake_;
  State state_ = State::leaves;

  // The host being dialed. It is empty for an incoming connection and once the peer has accepted the attempt.
  std::string host_;
  std::uint16_t port_ = 0;
  std::uint32_t silence_ms_ = 0;
  Way way_ = Way::plain;
  bool is_second_way_ = false;  // this attempt is the single allowed retry
  bool heard_ = false;          // bytes have been received on this connection
  bool owner_closes_ = false;
  std::optional<Errc> closed_;  // set when the inner connection has closed

  Gathered text_;  // plaintext of the owner's current send
  bool owner_sends_ = false;
  bool detaches_ = false;
  std::vector<std::byte> in_flight_;
  bool sending_ = false;
};

}  // namespace esc::tls
