#include "transport.h"

#include "esc/base/assert.h"

namespace esc::sim {

Result<std::uint16_t> SimTransport::listen(const std::string&, std::uint16_t port,
                                           io::AcceptHandler& handler) {
  return loop_.network_.listen(loop_.options_.host, port,
                               {.loop = &loop_, .id = {}, .for_links = true, .handler = &handler});
}

void SimTransport::stop_listening() {
  loop_.network_.stop_listening(loop_, true);
}

std::expected<io::ConnectionId, Errc> SimTransport::adopt(io::AcceptedSocket socket,
                                                          io::TransportHandler& handler,
                                                          std::uint32_t silence_ms) {
  const auto id = loop_.adopt(socket, handler);
  if (id) become_link(*id, handler, silence_ms);
  return id;
}

std::expected<io::ConnectionId, Errc> SimTransport::connect(const std::string& host, std::uint16_t port,
                                                            io::TransportHandler& handler,
                                                            std::uint32_t silence_ms) {
  const auto id = loop_.connect(host, port, handler);
  if (id) become_link(*id, handler, silence_ms);
  return id;
}

void SimTransport::become_link(io::ConnectionId connection, io::TransportHandler& handler,
                               std::uint32_t silence_ms) {
  const Network::EndPtr& end = *loop_.find(connection);
  end->link = &handler;
  if (silence_ms > 0) loop_.network_.watch_peer(end, Nanos{silence_ms} * kMillisecond);
}

void SimTransport::detach(io::ConnectionId connection) {
  Network::EndPtr* const end = loop_.find(connection);
  if (end == nullptr || (*end)->closing) return;
  ESC_ASSERT_MSG((*end)->connected && !(*end)->sending && !(*end)->paused,
                 "only an idle connection can be detached");
  loop_.post({.kind = SimLoop::Ready::Kind::detached, .connection = connection});
}

}  // namespace esc::sim
