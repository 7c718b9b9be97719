// One client that speaks TLS: between its owner's handler and the inner Net.
//
//   bytes -> handshake, in steps that run elsewhere -> records -> the owner's handler
//
// The owner does not hear of an end during a step.
#pragma once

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
  [[nodiscard]] bool is(io::ConnectionId id) const { return handler_ != nullptr && id_ == id; }
  [[nodiscard]] io::ConnectionId inner() const { return inner_; }
  void send(std::span<const struct iovec> pieces);
  void close();
  void reset_on_close();
  // As Session's; the session may be another thread's until the owner has received something.
  [[nodiscard]] const std::string& peer_subject() const { return peer_subject_; }
  [[nodiscard]] const std::string& peer_alternative_names() const { return peer_alternative_names_; }

  // io::ConnectionHandler, of the inner Net
  void on_received(ByteView bytes, io::ReceiveLoan loan) override;
  void on_sent() override;
  void on_closed(Errc reason) override;

 private:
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
  io::ConnectionHandler* handler_ = nullptr;  // null: nobody's
  const Credentials* credentials_ = nullptr;  // of the client's listener
  std::optional<Session> session_;
  Handshake handshake_;
  io::Timer timer_;  // of the handshake, of the client's certificate, of the last words

  // Set when the node sends its first handshake message, because a closed socket has no address.
  std::optional<std::string> client_address_;
  std::string peer_subject_;  // empty: the client has shown no certificate
  std::string peer_alternative_names_;
  WallMs certificate_ends_ = 0;           // of the client's; 0: there is none to watch
  ssl_ctx_st* certificate_by_ = nullptr;  // whose CAs it holds by

  Gathered text_;  // of the owner's send
  bool owner_sends_ = false;
  std::vector<std::byte> in_flight_;
  bool sending_ = false;

  bool is_new_ = false;  // nothing has come
  bool closing_ = false;
  bool awaits_alert_ = false;   // the client has closed, and its last bytes may say why
  bool abrupt_ = false;         // the client is to see an error
  std::optional<Errc> closed_;  // by the inner Net
};

}  // namespace esc::tls
