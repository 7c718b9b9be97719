// One connection with both its ends at hand, and what to send over it.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "loop_fixture.h"
#include "peer.h"

namespace esc::io::test {

// The texts must outlive the send.
std::vector<iovec> pieces_of(std::vector<std::string>&& texts) = delete;
inline std::vector<iovec> pieces_of(const std::vector<std::string>& texts) {
  std::vector<iovec> pieces;
  for (const std::string& text : texts) pieces.push_back({const_cast<char*>(text.data()), text.size()});
  return pieces;
}

inline std::string pattern(std::size_t bytes) {
  std::string text(bytes, '\0');
  for (std::size_t i = 0; i < bytes; ++i) text[i] = static_cast<char>(i * 7 + (i >> 9));
  return text;
}

// One accepted connection with a Recorder behind it, and the peer at the other end.
struct Pair {
  enum class Kind : std::uint8_t { client, link };
  explicit Pair(KernelLoop& owner, int peer_receive_buffer = 0, Kind kind = Kind::client)
      : loop(owner), recorder(owner) {
    const auto port = loop.listen("127.0.0.1", 0, {}, acceptor);
    EXPECT_TRUE(port);
    peer = std::make_unique<Peer>(*port, peer_receive_buffer);
    EXPECT_TRUE(run_until(loop, [&] { return !acceptor.sockets.empty(); }));
    const auto id = kind == Kind::link ? loop.transport().adopt(acceptor.sockets.front(), recorder, 0)
                                       : loop.adopt(acceptor.sockets.front(), recorder);
    EXPECT_TRUE(id);
    recorder.id = *id;
  }
  KernelLoop& loop;
  Acceptor acceptor;
  Recorder recorder;
  std::unique_ptr<Peer> peer;
};

// Connections, the first of them adopted by clients that keep the buffers they are lent.
struct Crowd {
  void gather(KernelLoop& loop, std::size_t connections, std::size_t clients) {
    const auto port = loop.listen("127.0.0.1", 0, {}, acceptor);
    ASSERT_TRUE(port);
    for (std::size_t i = 0; i < connections; ++i) peers.emplace_back(*port);
    ASSERT_TRUE(run_until(loop, [&] { return acceptor.sockets.size() == connections; }));
    for (std::size_t i = 0; i < clients; ++i) {
      recorders.push_back(std::make_unique<Recorder>(loop));
      recorders.back()->keep_loans = true;
      recorders.back()->id = loop.adopt(acceptor.sockets[i], *recorders.back()).value();
    }
  }
  Acceptor acceptor;
  std::vector<Peer> peers;
  std::vector<std::unique_ptr<Recorder>> recorders;
};

}  // namespace esc::io::test
