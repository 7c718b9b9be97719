// The interface for connections between nodes. It is implemented by TCP over io_uring and by the simulated
// network. tls::TlsTransport wraps either one to add encryption.
#pragma once

#include <cstdint>
#include <string>

#include "esc/io/streams.h"

namespace esc::io {

class TransportHandler : public ConnectionHandler {
 public:
  // Completes detach() and passes ownership of the socket to the handler. It is called instead of
  // on_closed(). All bytes received so far have been delivered, and later bytes stay in the socket.
  virtual void on_detached(AcceptedSocket) {}
  // Reports that zero-copy sending (see allow_zero_copy()) has been turned off for this connection. No data
  // is lost. `copied` gives the reason. It is true if the kernel accepted a zero-copy send but still copied
  // the data, as it does on the loopback interface. It is false if the kernel rejected zero-copy sends.
  virtual void on_zero_copy_ended(bool /*copied*/) {}
};

// A Transport has its own receive buffers, so a backlog of client requests cannot block traffic between
// nodes.
class Transport : public Streams {
 public:
  // These work like Net::listen() and Net::stop_listening().
  [[nodiscard]] virtual Result<std::uint16_t> listen(const std::string& host, std::uint16_t port,
                                                     AcceptHandler& handler) = 0;
  virtual void stop_listening() = 0;
  // These work like Net::adopt() and Net::connect(). The connection closes with Errc::timeout if the peer
  // sends no TCP acknowledgment for about `silence_ms`. An unreachable peer is detected on an idle connection
  // too. If `silence_ms` is 0, the timeout is the same as for client connections.
  [[nodiscard]] virtual std::expected<ConnectionId, Errc> adopt(AcceptedSocket socket,
                                                                TransportHandler& handler,
                                                                std::uint32_t silence_ms) = 0;
  [[nodiscard]] virtual std::expected<ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                                                  TransportHandler& handler,
                                                                  std::uint32_t silence_ms) = 0;
  // Releases the connection so that another core's Transport can adopt it. The loop later calls
  // on_detached(), or on_closed() if the connection closes first. No send may be in flight, and receiving
  // must not be paused. Bytes that arrive before on_detached() are still delivered on this core, so the
  // protocol must ensure that the peer is not sending. A stale id is ignored.
  virtual void detach(ConnectionId connection) = 0;
  // Allows zero copy for large sends. The kernel then uses the caller's memory until the peer acknowledges
  // the data, which delays on_sent(). Closing during such a send resets the connection. The call has no
  // effect where zero copy is not supported.
  virtual void allow_zero_copy(ConnectionId) {}
  // Returns true if the connection is encrypted and protected against tampering.
  [[nodiscard]] virtual bool is_encrypted(ConnectionId) { return false; }
};

}  // namespace esc::io
