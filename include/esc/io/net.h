// The network interface for client connections over TCP and Unix sockets.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/units.h"
#include "esc/io/streams.h"

namespace esc::io {

// The number and size of the small receive buffers that the event loop keeps in reserve. When all regular
// receive buffers are in use, each client connection receives into one small buffer at a time. There are
// enough for thousands of connections to hold one each. In ReceiveLoan::buffer, the small buffers are
// numbered after the regular ones.
inline constexpr std::uint32_t kShortReceiveBuffers = 16 * 1024;
inline constexpr std::uint32_t kShortReceiveBytes = 4096;

// A client connection that Net::try_detach() has removed from its core. It may be passed to another core.
struct DetachedConnection {
  // The state of a Net that wraps another, such as a TLS session.
  struct Layer {
    virtual ~Layer() = default;
  };
  AcceptedSocket socket{};
  std::unique_ptr<Layer> layer{};
};

// The I/O of a core's event loop, including connections between nodes and the disk.
struct LoopUsage {
  std::uint64_t operations = 0;   // completed since the loop was created
  std::uint64_t bytes = 0;        // transferred by those operations
  std::uint32_t connections = 0;  // connection slots in use
  // The time outside waits and idle polls. It omits the work that the kernel does during a wait.
  Nanos busy = 0;
};

class Net : public Streams {
 public:
  // Starts listening and returns the bound port, which is useful with port 0. The call blocks and is only for
  // startup. A host name binds all of its addresses. A `host` that begins with '/' is a Unix socket that only
  // the current user may open. If the address is in use, the error gives the address and the fix. Each
  // accepted socket carries `listener`, an id that the caller chooses.
  [[nodiscard]] virtual Result<std::uint16_t> listen(const std::string& host, std::uint16_t port,
                                                     ListenerId listener, AcceptHandler& handler) = 0;
  // Stops accepting on every listener of this Net.
  virtual void stop_listening() = 0;
  // Takes ownership of the socket and starts receiving. If all connection slots are in use, it closes the
  // socket and returns Errc::busy.
  [[nodiscard]] virtual std::expected<ConnectionId, Errc> adopt(AcceptedSocket socket,
                                                                ConnectionHandler& handler) = 0;
  // Starts connecting to a server. The handler later receives on_connected() or on_closed(). `host` is an IP
  // address or a name, which is resolved on another thread.
  [[nodiscard]] virtual std::expected<ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                                                  ConnectionHandler& handler) = 0;
  // Removes a connection from this Net without closing it. Its handler receives no further callback, and
  // unread bytes and EOF stay in the socket. Returns nullopt and changes nothing if pause_receive() has not
  // taken effect yet, a send is in flight, or the connection is closing. Must not be called from a callback
  // of the loop.
  [[nodiscard]] virtual std::optional<DetachedConnection> try_detach(ConnectionId) { return std::nullopt; }
  // Works like adopt() for a connection that a Net of the same kind has detached.
  [[nodiscard]] virtual std::expected<ConnectionId, Errc> reattach(DetachedConnection connection,
                                                                   ConnectionHandler& handler) {
    return adopt(connection.socket, handler);
  }
  [[nodiscard]] virtual LoopUsage usage() const { return {}; }
  // Makes close() reset the connection (RST). The peer sees an error and may lose unread data.
  virtual void reset_on_close(ConnectionId) {}
  // Returns the total number of bytes that the peer has acknowledged at the TCP level, which shows the
  // progress of a long send(). Makes a system call.
  [[nodiscard]] virtual std::uint64_t acknowledged_bytes(ConnectionId) { return 0; }
  // Returns the number of bytes that the kernel has queued but not yet sent, for example because the peer's
  // receive window is full. Makes a system call.
  [[nodiscard]] virtual std::uint64_t unsent_bytes(ConnectionId) { return 0; }
  // Returns a lower bound of how long the input of this iteration had waited in the kernel. Only a delay of
  // 10 ms or more is detected.
  [[nodiscard]] virtual Nanos input_delay(ConnectionId) { return 0; }
  // Returns the subject of the peer's verified certificate as a DER-encoded X.501 Name, or an empty string if
  // the peer presented none. The subject is available from the first on_received() call.
  [[nodiscard]] virtual std::string peer_subject(ConnectionId) { return {}; }
  // Returns the DER-encoded subjectAltName extension of that certificate, or an empty string if it has none.
  [[nodiscard]] virtual std::string peer_alternative_names(ConnectionId) { return {}; }

  struct CertificateEnd {
    // The name of the listener that presents the certificate, or empty for the node's default certificate.
    // The view is valid for the lifetime of this Net.
    std::string_view listener;
    WallMs end = 0;
  };
  // Returns the expiry time of each certificate that the node presents to clients.
  [[nodiscard]] virtual std::vector<CertificateEnd> certificate_ends() { return {}; }
};

}  // namespace esc::io
