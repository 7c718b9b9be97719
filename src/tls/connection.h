// One TLS client connection. It sits between the inner Net and the owner, the handler that works with
// plaintext.
//
// The handshake runs in steps on another thread. If the connection closes during a step, the owner's
// on_closed() is deferred until the step has finished.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/tls/tls_net.h"
#include "gathered.h"
#include "handshake.h"
#include "session.h"

namespace esc::tls {

class Connection final : public io::ConnectionHandler, private Handshake::Owner {
 public:
  Connection(TlsNet& net, std::uint32_t slot);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection() override;

  [[nodiscard]] std::expected<io::ConnectionId, Errc> open(io::AcceptedSocket socket,
                                                           const ListenerTls& listener,
                                                           io::ConnectionHandler& handler);
  [[nodiscard]] std::optional<io::DetachedConnection> try_detach();
  [[nodiscard]] std::expected<io::ConnectionId, Errc> reattach(io::DetachedConnection detached,
                                                               io::ConnectionHandler& handler);
  [[nodiscard]] bool is(io::ConnectionId id) const { return handler_ != nullptr && id_ == id; }
  [[nodiscard]] io::ConnectionId inner() const { return inner_; }
  void send(std::span<const struct iovec> pieces);
  void close();
  void reset_on_close();
  // Return copies of the Session's values, because another thread may be using the session until the owner
  // receives its first bytes.
  [[nodiscard]] const std::string& peer_subject() const { return peer_subject_; }
  [[nodiscard]] const std::string& peer_alternative_names() const { return peer_alternative_names_; }

  // io::ConnectionHandler, called by the inner Net
  void on_received(ByteView bytes, io::ReceiveLoan loan) override;
  void on_sent() override;
  bool on_sent_may_wait() override;
  void on_closed(Errc reason) override;

 private:
  void reset(io::ConnectionId inner, io::ConnectionHandler& handler);
  void on_step() override;
  void begin_records();
  void take_certificate();
  void watch_certificate();
  void receive(ByteView bytes, io::ReceiveLoan loan);
  void push();
  void reject(std::string_view reason, std::string_view fix);
  void reject_failed();
  void log_failure();
  void part();
  void finish_after_step();
  void finish();

  TlsNet& net_;
  io::ConnectionId id_;
  io::ConnectionId inner_;
  io::ConnectionHandler* handler_ = nullptr;  // null while this object is unused
  const Credentials* credentials_ = nullptr;  // the credentials of the client's listener
  std::unique_ptr<Session> session_;
  Handshake handshake_;
  io::Timer timer_;  // handshake timeout, certificate recheck or close timeout

  // Set when the node sends its first handshake message, because a closed socket has no address.
  std::optional<std::string> client_address_;
  std::string peer_subject_;  // empty if the client presented no certificate
  std::string peer_alternative_names_;
  WallMs certificate_ends_ = 0;           // expiry of the client's certificate, or 0 if there is none
  ssl_ctx_st* certificate_by_ = nullptr;  // the context whose CAs last verified that certificate

  Gathered text_;  // plaintext of the owner's current send
  bool owner_sends_ = false;
  std::vector<std::byte> in_flight_;
  bool sending_ = false;

  bool is_new_ = false;  // no bytes have been received yet
  bool closing_ = false;
  bool awaits_alert_ = false;   // the client has closed, and its unread bytes may contain an alert
  bool abrupt_ = false;         // close with a reset instead of close_notify
  std::optional<Errc> closed_;  // set when the inner connection has closed
};

}  // namespace esc::tls
