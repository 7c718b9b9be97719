// Implements io::Transport for simulated nodes, on the same simulated network that clients use.
#pragma once

#include <string>

#include "esc/sim/loop.h"

namespace esc::sim {

class SimTransport final : public io::Transport {
 public:
  explicit SimTransport(SimLoop& loop) : loop_(loop) {}

  Result<std::uint16_t> listen(const std::string& host, std::uint16_t port,
                               io::AcceptHandler& handler) override;
  void stop_listening() override;
  std::expected<io::ConnectionId, Errc> adopt(io::AcceptedSocket socket, io::TransportHandler& handler,
                                              std::uint32_t silence_ms) override;
  std::expected<io::ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                                io::TransportHandler& handler,
                                                std::uint32_t silence_ms) override;
  void detach(io::ConnectionId connection) override;

  void send(io::ConnectionId connection, std::span<const struct iovec> pieces) override {
    loop_.send(connection, pieces);
  }
  void pause_receive(io::ConnectionId connection) override { loop_.pause_receive(connection); }
  void resume_receive(io::ConnectionId connection) override { loop_.resume_receive(connection); }
  void release(io::ReceiveLoan loan) override { loop_.release(loan); }
  void close(io::ConnectionId connection) override { loop_.close(connection); }
  std::string peer_address(io::ConnectionId connection) override { return loop_.peer_address(connection); }

 private:
  void become_link(io::ConnectionId connection, io::TransportHandler& handler, std::uint32_t silence_ms);

  SimLoop& loop_;
};

}  // namespace esc::sim
