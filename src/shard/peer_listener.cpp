#include "peer_listener.h"

#include <utility>

namespace esc::shard {

PeerListener::PeerListener(io::Env env, obs::LogSource log, Deliver deliver)
    : transport_(env.transport), deliver_(std::move(deliver)), acceptor_(env, log, *this) {}

Status PeerListener::listen(const std::string& host, std::uint16_t port) {
  auto bound = transport_.listen(host, port, acceptor_);
  if (!bound) return std::unexpected(std::move(bound.error()));
  return {};
}

void PeerListener::on_hello(const peer::Hello& hello, io::AcceptedSocket socket) {
  deliver_(std::make_unique<PeerHandoff>(PeerHandoff{hello, socket}));
}

}  // namespace esc::shard
