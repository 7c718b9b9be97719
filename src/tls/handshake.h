// Runs one connection's TLS handshake in steps on another thread. During a step, the core must not access the
// session, so received bytes are queued and a close is deferred.
//   receive() -> step on another thread -> Owner::on_step() -> go_on(), or take_rest() when complete
#pragma once

#include <atomic>
#include <vector>

#include "esc/io/streams.h"
#include "esc/tls/step.h"
#include "session.h"

namespace esc::tls {

class Handshake final : public Step {
 public:
  // The connection that owns the session.
  class Owner {
   public:
    // Reports that a step has finished. The owner may access the session again and send its output.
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

  // Starts a handshake. `session` must stay at the same address until the handshake is complete.
  void begin(io::ConnectionId connection, Session& session);
  // Starts a step with the bytes received so far. A client's first step has no input.
  void work();
  void receive(ByteView bytes, io::ReceiveLoan loan);
  [[nodiscard]] bool step_in_progress() const { return is_away_; }
  // Starts the next step of an unfinished handshake. Returns false if no new bytes have arrived.
  bool go_on();
  // Returns the bytes that followed the completed handshake, in order. Some pieces may be empty.
  [[nodiscard]] std::vector<Arrived> take_rest();
  // Allows the pending step to skip its work because the result is no longer needed.
  void abandon() { is_void_.store(true, std::memory_order_relaxed); }
  // Releases all queued receive buffers. Must not be called during a step.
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
  std::vector<Arrived> arrived_;  // bytes received during the current step
  std::vector<Arrived> in_step_;  // input of the current step
  bool is_away_ = false;          // a step is in progress
  bool is_full_ = false;          // receiving is paused until the step finishes
  std::atomic<bool> is_void_ = false;
};

}  // namespace esc::tls
