// The handshake of one connection, in steps that run elsewhere. During a step the session is not this core's:
// what arrives waits here, and the end of the connection has to wait, too.
//
//   receive -> a step, elsewhere -> Owner::on_step -> go_on, or take_rest once the session is open
#pragma once

#include <atomic>
#include <vector>

#include "esc/io/streams.h"
#include "esc/tls/step.h"
#include "session.h"

namespace esc::tls {

class Handshake final : public Step {
 public:
  // Who owns the session.
  class Owner {
   public:
    // The session is back: what it has to say can be sent.
    virtual void on_step() = 0;

   protected:
    ~Owner() = default;
  };
  struct Arrived {
    ByteView bytes;
    io::ReceiveLoan loan;
  };

  Handshake(io::Streams& inner, const StepExecutor& give_away, Owner& owner)
      : inner_(inner), give_away_(give_away), owner_(owner) {}
  Handshake(const Handshake&) = delete;
  Handshake& operator=(const Handshake&) = delete;

  // The session stays where it is until it is open.
  void begin(io::ConnectionId connection, Session& session);
  // With what has arrived. A client begins with nothing.
  void work();
  void receive(ByteView bytes, io::ReceiveLoan loan);
  [[nodiscard]] bool is_away() const { return is_away_; }
  // After a step that has not ended the handshake. False: nothing has come since.
  bool go_on();
  // After the last step: what was not part of the handshake, in order. Some of the pieces are empty.
  [[nodiscard]] std::vector<Arrived> take_rest();
  // Nobody waits for the step any more: it need not be done.
  void abandon() { is_void_.store(true, std::memory_order_relaxed); }
  // Everything that still waits. Not during a step.
  void give_back();

  // Step
  void run() override;
  void done() override;

 private:
  void release(std::vector<Arrived>& pieces);

  io::Streams& inner_;
  const StepExecutor& give_away_;
  Owner& owner_;
  io::ConnectionId connection_;
  Session* session_ = nullptr;
  std::vector<Arrived> arrived_;  // during a step
  std::vector<Arrived> in_step_;  // what the step reads
  bool is_away_ = false;          // the session is not this core's
  bool is_full_ = false;          // receiving pauses until the step is back
  std::atomic<bool> is_void_ = false;
};

}  // namespace esc::tls
