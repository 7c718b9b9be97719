// TLS between nodes: an io::Transport around another one. Both ends prove by the handshake that they know the
// cluster's secret; there are no certificates, and nothing expires.
//
// Who accepts tells by the first byte whether the other node speaks TLS. Links that do not cost one more call
// for each of theirs, and no copy.
//
// Threading: as the inner Transport's, one core. Handshakes are given away, see Step. A connection that is
// detached takes its keys along: the `handle` of its socket means something to another TlsTransport only,
// which has to adopt it, be it to close it. Memory: what is received lives as long as the loan that it came
// by; an encrypted link keeps up to 0.6 MiB to send from.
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

class Link;
class LinkKeys;

struct LinkSecurity {
  LinkPolicy policy = LinkPolicy::off;
  std::string secret{};           // the cluster's
  std::string previous_secret{};  // holds, too; empty: none
};

class TlsTransport final : public io::Transport {
 public:
  TlsTransport(io::Transport& inner, io::Clock& clock, obs::LogSource log, const LinkSecurity& security,
               StepExecutor give_away);
  ~TlsTransport() override;
  TlsTransport(const TlsTransport&) = delete;
  TlsTransport& operator=(const TlsTransport&) = delete;

  [[nodiscard]] const LinkSecurity& security() const { return security_; }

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
  // How a node is spoken to.
  enum class Way : std::uint8_t { plain, by_secret, by_previous_secret };
  // What was found out about one that could not be spoken to as it should be.
  struct Finding {
    std::string host;
    std::uint16_t port = 0;
    Way way = Way::plain;
    Nanos until = 0;
  };

  [[nodiscard]] Link& next_link();
  // Null: gone.
  [[nodiscard]] Link* find(io::ConnectionId id) const;
  [[nodiscard]] Way way_to(const std::string& host, std::uint16_t port);
  void remember(const std::string& host, std::uint16_t port, Way way);
  void forget(const std::string& host, std::uint16_t port);
  // The bytes live until the loan is given back.
  void keep(io::ReceiveLoan loan, std::unique_ptr<std::byte[]> plain);
  void complain(std::string_view cause, std::string_view detail, std::string_view peer, std::string_view fix);

  io::Transport& inner_;
  io::Clock& clock_;
  obs::LogSource log_;
  obs::LogLimiter limiter_;
  const LinkSecurity security_;
  const std::unique_ptr<LinkKeys> keys_;
  const StepExecutor give_away_;
  std::vector<std::unique_ptr<Acceptor>> acceptors_;
  std::vector<std::unique_ptr<Link>> links_;  // by slot
  std::vector<Link*> free_;
  std::vector<Finding> findings_;
  std::vector<std::unique_ptr<std::byte[]>> plain_;  // by loan
  std::unique_ptr<std::byte[]> record_;              // short pieces become one record here
};

}  // namespace esc::tls
