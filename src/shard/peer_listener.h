// The listener for connections from other nodes. The first message of a connection (Hello) names a Raft
// group, and the connection is passed to the core that owns that Raft group.
//
// Threading: it runs on core 0. Memory: it allocates one PeerHandoff per connection.
#pragma once

#include <functional>
#include <string>

#include "esc/peer/acceptor.h"

namespace esc::shard {

// A peer connection in transit to its Raft group's core. The message between the cores owns it.
struct PeerHandoff {
  peer::Hello hello;
  io::AcceptedSocket socket;
};

class PeerListener final : private peer::HelloHandler {
 public:
  using Deliver = std::function<void(std::unique_ptr<PeerHandoff>)>;
  PeerListener(io::Env env, obs::LogSource log, Deliver deliver);

  [[nodiscard]] Status listen(const std::string& host, std::uint16_t port);
  std::uint32_t do_work(Nanos now) { return acceptor_.do_work(now); }
  [[nodiscard]] Nanos next_deadline() const { return acceptor_.next_deadline(); }
  void shutdown() {
    transport_.stop_listening();
    acceptor_.shutdown();
  }
  [[nodiscard]] bool stopped() const { return acceptor_.stopped(); }

 private:
  void on_hello(const peer::Hello& hello, io::AcceptedSocket socket) override;

  io::Transport& transport_;
  Deliver deliver_;
  peer::Acceptor acceptor_;
};

}  // namespace esc::shard
