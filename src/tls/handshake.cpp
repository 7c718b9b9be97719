#include "handshake.h"

#include <utility>

#include "esc/base/assert.h"

namespace esc::tls {
namespace {

constexpr std::size_t kArrivedMax = 4;  // buffers queued during a step before receiving pauses

}  // namespace

void Handshake::begin(io::ConnectionId connection, Session& session) {
  ESC_ASSERT(!is_away_ && in_step_.empty() && arrived_.empty());
  connection_ = connection;
  session_ = &session;
  is_full_ = false;
  is_void_.store(false, std::memory_order_relaxed);
}

void Handshake::receive(ByteView bytes, io::ReceiveLoan loan) {
  arrived_.push_back({bytes, loan});
  if (!is_away_) return work();
  if (is_full_ || arrived_.size() < kArrivedMax) return;
  is_full_ = true;
  inner_.pause_receive(connection_);
}

void Handshake::work() {
  ESC_ASSERT(!is_away_ && in_step_.empty());
  in_step_.swap(arrived_);
  is_away_ = true;
  give_away_(*this);
}

void Handshake::run() {
  if (is_void_.load(std::memory_order_relaxed)) return;
  if (in_step_.empty()) {
    ByteView nothing;
    return session_->advance_handshake(nothing);
  }
  for (Arrived& piece : in_step_) {
    if (session_->state() == Session::State::shakes_hands) session_->advance_handshake(piece.bytes);
  }
}

void Handshake::done() {
  is_away_ = false;
  if (std::exchange(is_full_, false)) inner_.resume_receive(connection_);
  owner_.on_step();
}

bool Handshake::go_on() {
  release(in_step_);
  if (arrived_.empty() || session_->state() != Session::State::shakes_hands) return false;
  work();
  return true;
}

std::vector<Handshake::Arrived> Handshake::take_rest() {
  std::vector<Arrived> rest = std::exchange(in_step_, {});
  rest.insert(rest.end(), arrived_.begin(), arrived_.end());
  arrived_.clear();
  return rest;
}

void Handshake::give_back() {
  release(in_step_);
  release(arrived_);
}

void Handshake::release(std::vector<Arrived>& pieces) {
  for (const Arrived& piece : pieces) inner_.release(piece.loan);
  pieces.clear();
}

}  // namespace esc::tls
