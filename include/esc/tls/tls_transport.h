// TlsTransport adds TLS to connections between nodes by wrapping another io::Transport. The handshake proves
// that both sides know the cluster secret. No certificates are used, so nothing expires.
//
// The accepting node inspects the first byte of a connection to determine whether the peer uses TLS. A
// plaintext connection costs one extra function call per operation, and its data is not copied.
//
// Threading: TlsTransport runs on the inner Transport's core. Handshakes run on another thread (see step.h).
// detach() turns a connection into an AcceptedSocket, which can move to another core and owns the TLS
// session. The socket must always be passed to adopt() of a TlsTransport, even if it is then closed at once.
//
// Memory: decrypted data is held until its ReceiveLoan is released. An idle encrypted connection retains up
// to 32 KiB of send buffers.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "esc/io/clock.h"
#include "esc/io/transport.h"
#include "esc/obs/log.h"
#include "esc/tls/link_policy.h"
#include "esc/tls/step.h"

namespace esc::tls {

class Buffers;
class Link;
class LinkKeys;

struct LinkSecurity {
  LinkPolicy policy = LinkPolicy::off;
  std::string secret{};           // the cluster secret
  std::string previous_secret{};  // also accepted during a secret rotation; may be empty
};

class TlsTransport final : public io::Transport {
 public:
  TlsTransport(io::Transport& inner, io::Clock& clock, obs::LogSource log, const LinkSecurity& security,
               StepExecutor give_away);
  ~TlsTransport() override;
  TlsTransport(const TlsTransport&) = delete;
  TlsTransport& operator=(const TlsTransport&) = delete;

  // Frees the state of a connection that no transport will adopt. The socket stays open, so call it
  // only when the process is about to exit.
  static void abandon(io::AcceptedSocket socket);

  [[nodiscard]] const LinkSecurity& security() const { return security_; }
  // A stricter policy closes the plaintext connections, so that their owners connect again.
  void set_policy(LinkPolicy policy) {
    if (policy != security_.policy) change_policy(policy);
  }

  [[nodiscard]] Result<std::uint16_t> listen(const std::string& host, std::uint16_t port,
                                             io::AcceptHandler& handler) override;
  void stop_listening() override { inner_.stop_listening(); }
  [[nodiscard]] std::expected<io::ConnectionId, Errc> adopt(io::AcceptedSocket socket,
                                                            io::TransportHandler& handler,
                                                            std::uint32_t silence_ms) override;
  [[nodiscard]] std::expected<io::ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                                              io::TransportHandler& handler,
                                                              std::uint32_t silence_ms) override;
  void detach(io::ConnectionId id) override;
  void allow_zero_copy(io::ConnectionId id) override;
  [[nodiscard]] bool is_encrypted(io::ConnectionId id) override;

  void send(io::ConnectionId id, std::span<const struct iovec> pieces) override;
  void pause_receive(io::ConnectionId id) override;
  void resume_receive(io::ConnectionId id) override;
  void release(io::ReceiveLoan loan) override;
  void close(io::ConnectionId id) override;
  [[nodiscard]] std::string peer_address(io::ConnectionId id) override;

 private:
  friend class Link;
  class Acceptor;
  // The mode of an outgoing connection, which is plaintext or TLS with the current or previous secret.
  enum class Way : std::uint8_t { plain, by_secret, by_previous_secret };
  // A cache entry for a peer to which the preferred mode failed to connect. `way` is the mode that worked
  // instead. The entry expires at the time `until`.
  struct Finding {
    std::string host;
    std::uint16_t port = 0;
    Way way = Way::plain;
    Nanos until = 0;
  };

  void change_policy(LinkPolicy policy);
  // Returns an unused Link, creating one if necessary. This call does not remove the Link from free_.
  [[nodiscard]] Link& next_link();
  // Returns the connection, or null if the id is stale.
  [[nodiscard]] Link* find(io::ConnectionId id) const;
  // Returns the mode for a new connection to this address, based on the policy and any cached fallback.
  [[nodiscard]] Way way_to(const std::string& host, std::uint16_t port);
  void remember(const std::string& host, std::uint16_t port, Way way);
  void forget(const std::string& host, std::uint16_t port);
  // Logs a rate-limited peer_tls_failed warning.
  void complain(std::string_view cause, std::string_view detail, std::string_view peer, std::string_view fix);

  io::Transport& inner_;
  io::Clock& clock_;
  obs::LogSource log_;
  obs::LogLimiter limiter_;
  LinkSecurity security_;
  const std::unique_ptr<LinkKeys> keys_;
  // Runs handshake computations on another thread.
  const StepExecutor give_away_;
  std::vector<std::unique_ptr<Acceptor>> acceptors_;
  std::vector<std::unique_ptr<Link>> links_;  // indexed by ConnectionId::slot
  std::vector<Link*> free_;
  std::vector<Finding> findings_;
  const std::unique_ptr<Buffers> buffers_;
};

}  // namespace esc::tls
