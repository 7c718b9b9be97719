// Connections to host names. While a name is looked up the connection has a slot and no socket; then its
// addresses are tried one after the other, until one accepts.
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "esc/base/assert.h"
#include "net_engine.h"

namespace esc::io {

namespace {

constexpr Nanos kLookEvery = 2 * kMillisecond;  // polling interval for pending lookups

}  // namespace

std::expected<ConnectionId, Errc> NetEngine::connect_by_name(const std::string& host, std::uint16_t port,
                                                             ConnectionHandler& handler, Link link) {
  const Connection* const connection = take_slot(-1, handler, link);
  if (connection == nullptr) return std::unexpected(Errc::busy);
  const ConnectionId id{.slot = connection->slot, .generation = connection->generation};
  names_.look_up(host, now_);
  named_.push_back({.connection = id, .host = host, .port = port, .silence_ms = link.silence_ms});
  if (!name_timer_.armed()) timers_.arm(name_timer_, now_);
  return id;
}

NetEngine::NamedDial* NetEngine::find_named(const Connection& connection) {
  const ConnectionId id{.slot = connection.slot, .generation = connection.generation};
  const auto found = std::ranges::find(named_, id, &NamedDial::connection);
  return found == named_.end() ? nullptr : &*found;
}

void NetEngine::advance_named() {
  bool waiting = false;
  std::erase_if(named_, [&](NamedDial& dial) {
    Connection* const connection = table_.find(dial.connection);
    if (connection == nullptr || connection->closing || connection->connected) return true;
    if (connection->fd < 0) {
      const auto address = names_.take(dial.host, now_);
      if (!address) {
        waiting = true;
        return false;
      }
      if (!*address) {
        begin_close(*connection, address->error());
        return true;
      }
      dial.addresses_left = names_.addresses(dial.host);
      connect_to(*connection, dial, **address);
    }
    return false;
  });
  if (waiting) timers_.arm(name_timer_, now_ + kLookEvery);
}

void NetEngine::connect_to(Connection& connection, NamedDial& dial, SocketAddress address) {
  --dial.addresses_left;
  address.set_port(dial.port);
  const auto fd = open_stream(address, liveness_of(dial.silence_ms));
  if (!fd && dial.addresses_left > 0) return try_next_address(connection, dial);  // the kernel may lack IPv6
  if (!fd) return begin_close(connection, fd.error());
  connection.fd = *fd;
  prepare_connect(connection, address);
}

void NetEngine::try_next_address(Connection& connection, NamedDial& dial) {
  ESC_ASSERT(!connection.requests_in_kernel());
  if (connection.fd >= 0) ::close(std::exchange(connection.fd, -1));
  const auto address = names_.take(dial.host, now_);
  if (!address || !*address) return begin_close(connection, Errc::io_error);  // a new lookup is pending
  connect_to(connection, dial, **address);
}

}  // namespace esc::io
