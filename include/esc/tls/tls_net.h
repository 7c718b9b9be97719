// TlsNet adds TLS to client connections by wrapping another io::Net. Connections on plaintext listeners pass
// through to the inner Net at the cost of one comparison per call.
//
// Threading: TlsNet runs on the inner Net's core. Handshakes run on another thread (see step.h).
//
// Memory: each receive buffer is decrypted into separate memory, which is held until the buffer is
// released. The inner Net has a limited number of receive buffers, so the memory for decrypted data is
// limited too. Outgoing data is encrypted in chunks of 256 KiB.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "esc/io/clock.h"
#include "esc/io/net.h"
#include "esc/obs/log.h"
#include "esc/tls/certificate_policy.h"
#include "esc/tls/credentials.h"
#include "esc/tls/step.h"

namespace esc::tls {

class Buffers;
class Connection;

struct ListenerTls {
  const Credentials* credentials = nullptr;  // null for a plaintext listener
  CertificatePolicy certificates = CertificatePolicy::off;
};

// A certificate whose expiry the node reports: see io::Net::CertificateEnd.
struct ReportedCertificate {
  std::string listener;
  const Credentials* credentials = nullptr;
};

struct TlsNetOptions {
  // The TLS settings of each listener, indexed by ListenerId. A listener without an entry uses plaintext.
  std::vector<ListenerTls> listeners;
  std::vector<ReportedCertificate> reported{};
  // Runs handshake computations on another thread.
  StepExecutor give_away;
  Nanos handshake_max = 30 * kSecond;
};

class TlsNet final : public io::Net {
 public:
  TlsNet(io::Net& inner, io::Clock& clock, obs::LogSource log, TlsNetOptions options);
  ~TlsNet() override;
  TlsNet(const TlsNet&) = delete;
  TlsNet& operator=(const TlsNet&) = delete;

  [[nodiscard]] Result<std::uint16_t> listen(const std::string& host, std::uint16_t port, ListenerId listener,
                                             io::AcceptHandler& handler) override {
    return inner_.listen(host, port, listener, handler);
  }
  void stop_listening() override { inner_.stop_listening(); }
  [[nodiscard]] std::expected<io::ConnectionId, Errc> adopt(io::AcceptedSocket socket,
                                                            io::ConnectionHandler& handler) override;
  [[nodiscard]] std::expected<io::ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                                              io::ConnectionHandler& handler) override;
  void send(io::ConnectionId id, std::span<const struct iovec> pieces) override;
  void pause_receive(io::ConnectionId id) override { inner_.pause_receive(inner_of(id)); }
  void resume_receive(io::ConnectionId id) override { inner_.resume_receive(inner_of(id)); }
  void release(io::ReceiveLoan loan) override;
  void close(io::ConnectionId id) override;
  [[nodiscard]] std::optional<io::DetachedConnection> try_detach(io::ConnectionId id) override;
  [[nodiscard]] std::expected<io::ConnectionId, Errc> reattach(io::DetachedConnection detached,
                                                               io::ConnectionHandler& handler) override;
  [[nodiscard]] io::LoopUsage usage() const override { return inner_.usage(); }
  void reset_on_close(io::ConnectionId id) override;
  [[nodiscard]] std::uint64_t acknowledged_bytes(io::ConnectionId id) override {
    return inner_.acknowledged_bytes(inner_of(id));
  }
  [[nodiscard]] std::uint64_t unsent_bytes(io::ConnectionId id) override {
    return inner_.unsent_bytes(inner_of(id));
  }
  [[nodiscard]] Nanos input_delay(io::ConnectionId id) override { return inner_.input_delay(inner_of(id)); }
  [[nodiscard]] std::string peer_address(io::ConnectionId id) override {
    return inner_.peer_address(inner_of(id));
  }
  [[nodiscard]] std::string peer_subject(io::ConnectionId id) override;
  [[nodiscard]] std::string peer_alternative_names(io::ConnectionId id) override;
  [[nodiscard]] std::vector<CertificateEnd> certificate_ends() override;

 private:
  friend class Connection;
  // Returns the last element of `free_`, which it creates if necessary.
  [[nodiscard]] Connection& next_free();
  // Returns the TLS connection, or null if the id is stale or belongs to a plaintext connection.
  [[nodiscard]] Connection* find(io::ConnectionId id) const;
  [[nodiscard]] io::ConnectionId inner_of(io::ConnectionId id) const;

  io::Net& inner_;
  io::Clock& clock_;
  obs::LogSource log_;
  obs::LogLimiter limiter_;
  const TlsNetOptions options_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::vector<Connection*> free_;
  const std::unique_ptr<Buffers> buffers_;
};

}  // namespace esc::tls
