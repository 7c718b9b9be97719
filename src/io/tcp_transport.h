// Implements Transport with NetEngine's TCP connections. Peer connections have their own receive buffers and
// timeout.
#pragma once

#include <string>

#include "net_engine.h"

namespace esc::io {

class TcpTransport final : public Transport {
 public:
  explicit TcpTransport(NetEngine& engine) : engine_(engine) {}

  Result<std::uint16_t> listen(const std::string& host, std::uint16_t port, AcceptHandler& handler) override {
    return engine_.listen(host, port, {}, handler, true);
  }
  void stop_listening() override { engine_.stop_listening(true); }
  std::expected<ConnectionId, Errc> adopt(AcceptedSocket socket, TransportHandler& handler,
                                          std::uint32_t silence_ms) override {
    return engine_.adopt(socket, handler, {.handler = &handler, .silence_ms = silence_ms});
  }
  std::expected<ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                            TransportHandler& handler, std::uint32_t silence_ms) override {
    return engine_.connect(host, port, handler, {.handler = &handler, .silence_ms = silence_ms});
  }
  void detach(ConnectionId connection) override { engine_.detach(connection); }
  void allow_zero_copy(ConnectionId connection) override { engine_.allow_zero_copy(connection); }

  void send(ConnectionId connection, std::span<const iovec> pieces) override {
    engine_.send(connection, pieces);
  }
  void pause_receive(ConnectionId connection) override { engine_.pause_receive(connection); }
  void resume_receive(ConnectionId connection) override { engine_.resume_receive(connection); }
  void release(ReceiveLoan loan) override { engine_.release(loan); }
  void close(ConnectionId connection) override { engine_.close(connection); }
  std::string peer_address(ConnectionId connection) override { return engine_.peer_address(connection); }

 private:
  NetEngine& engine_;
};

}  // namespace esc::io
