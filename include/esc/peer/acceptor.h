// The Acceptor handles new connections on the peer port. It reads the first handshake message (Hello) and
// passes it, with the socket, to a handler. The handler forwards both to the core that owns the requested
// Raft group.
//
// The Acceptor checks only the message format, and the Raft group's Links object does the rest of the
// handshake. A connection that sends anything else or times out is closed with a rate-limited log message.
//
// Threading: it runs on the listening core. Memory: it has up to kPendingMax slots. Lifetime: destroy it only
// when stopped() is true or the loop is no longer polled.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "esc/base/units.h"
#include "esc/io/env.h"
#include "esc/obs/log.h"
#include "esc/peer/handshake.h"

namespace esc::peer {

class Discard;

class HelloHandler {
 public:
  virtual ~HelloHandler() = default;
  // Takes ownership of the socket and passes it to the Links of `hello.group`. If this node does not have
  // that Raft group, any other Links object can take the socket and send the rejection.
  virtual void on_hello(const Hello& hello, io::AcceptedSocket socket) = 0;
};

struct AcceptorStats {
  std::uint64_t accepted = 0;
  std::uint64_t handed_over = 0;
  std::uint64_t garbage = 0;    // connections that sent something other than a Hello
  std::uint64_t timeouts = 0;   // connections that sent no Hello in time
  std::uint64_t overflows = 0;  // connections dropped because no slot was free
};

class Acceptor final : public io::AcceptHandler {
 public:
  static constexpr std::size_t kPendingMax = 64;
  static constexpr Nanos kHelloTimeout = 2 * kSecond;

  Acceptor(io::Env env, obs::LogSource log, HelloHandler& handler);
  ~Acceptor() override;
  Acceptor(const Acceptor&) = delete;
  Acceptor& operator=(const Acceptor&) = delete;

  // Starts reading a Hello. Pass the Acceptor to Transport::listen() to receive this call.
  void on_accepted(io::AcceptedSocket socket) override;

  std::uint32_t do_work(Nanos now);
  [[nodiscard]] Nanos next_deadline() const;

  // Closes all pending connections and any that arrive later.
  void shutdown();
  [[nodiscard]] bool stopped() const;
  [[nodiscard]] const AcceptorStats& stats() const { return stats_; }

 private:
  class Pending;
  friend class Pending;

  void reject(std::string_view cause, std::string_view fix);

  io::Env env_;
  obs::LogSource log_;
  HelloHandler& handler_;
  std::vector<std::unique_ptr<Pending>> pending_;
  std::unique_ptr<Discard> discard_;
  obs::LogLimiter limiter_;
  bool shut_down_ = false;
  AcceptorStats stats_;
};

}  // namespace esc::peer
