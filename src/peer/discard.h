// Closes unwanted sockets. An AcceptedSocket can be closed only after a transport has adopted it, which
// requires a handler.
#pragma once

#include <cstdint>

#include "esc/io/transport.h"

namespace esc::peer {

class Discard final : public io::TransportHandler {
 public:
  explicit Discard(io::Transport& transport) : transport_(transport) {}
  void drop(io::AcceptedSocket socket);
  // Returns true if all dropped sockets have closed. Only then may the object be destroyed.
  [[nodiscard]] bool quiet() const { return open_ == 0; }

 private:
  void on_received(ByteView, io::ReceiveLoan loan) override { transport_.release(loan); }
  void on_sent() override {}
  void on_closed(Errc) override { --open_; }

  io::Transport& transport_;
  std::uint32_t open_ = 0;
};

}  // namespace esc::peer
