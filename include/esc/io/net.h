// Contract of the network between servers and their clients: streams over TCP.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/units.h"
#include "esc/io/streams.h"

namespace esc::io {

// While clients hold every receive buffer, the others are heard with these: one short piece at a time for
// each connection, and enough for thousands that keep theirs. Their loans come behind those of the ordinary
// buffers.
inline constexpr std::uint32_t kShortReceiveBuffers = 16 * 1024;
inline constexpr std::uint32_t kShortReceiveBytes = 4096;

class Net : public Streams {
 public:
  // Starts to listen; returns the bound port (useful with port 0). Blocking; startup only.
  // A name: on all its addresses. A path, which begins with '/': a Unix socket for this user alone. One in
  // use is an error that names the address and what to do. Each accepted socket says which `listener` it came
  // by; the caller numbers them.
  [[nodiscard]] virtual Result<std::uint16_t> listen(const std::string& host, std::uint16_t port,
                                                     ListenerId listener, AcceptHandler& handler) = 0;
  // Stops accepting on every listener of this Net.
  virtual void stop_listening() = 0;
  // Takes over the socket and starts to receive. Errc::busy when all connection slots are used (the
  // socket is then closed).
  [[nodiscard]] virtual std::expected<ConnectionId, Errc> adopt(AcceptedSocket socket,
                                                                ConnectionHandler& handler) = 0;
  // Begins a connection to a server; on_connected or on_closed follows. `host`: address, or a name to look up
  // aside.
  [[nodiscard]] virtual std::expected<ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                                                  ConnectionHandler& handler) = 0;
  // The other side will see an error (RST) instead of an orderly end, and may lose what it has not read yet.
  virtual void reset_on_close(ConnectionId) {}
  // How much the other machine has taken of all that was sent; it grows while a long send() is under way. A
  // system call.
  [[nodiscard]] virtual std::uint64_t acknowledged_bytes(ConnectionId) { return 0; }
  // What this machine has not sent yet, as the other one takes no more. A system call.
  [[nodiscard]] virtual std::uint64_t unsent_bytes(ConnectionId) { return 0; }
  // Who the other side is by a certificate that this one trusts: its subject, an X.501 Name in DER. Known
  // from the first byte that is received on; empty: it has shown none.
  [[nodiscard]] virtual std::string peer_subject(ConnectionId) { return {}; }
  // The DER of that certificate's subjectAltName extension; empty if it has none.
  [[nodiscard]] virtual std::string peer_alternative_names(ConnectionId) { return {}; }

  struct CertificateEnd {
    std::string_view listener;  // empty for the node's default certificate; lives as long as this Net
    WallMs end = 0;
  };
  // Returns when each certificate expires that the node presents to clients.
  [[nodiscard]] virtual std::vector<CertificateEnd> certificate_ends() { return {}; }
};

}  // namespace esc::io
