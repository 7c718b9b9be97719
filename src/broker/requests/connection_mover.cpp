#include "connection_mover.h"

#include "../fetch/fetch_session.h"
#include "clients.h"
#include "connection.h"

namespace esc::broker {
namespace {

constexpr Nanos kDrainForMoveMax = kSecond;  // longer than the default long poll of a consumer

std::size_t session_bytes_of(const FetchSession* session) {
  return session == nullptr ? 0 : session->bytes();
}

}  // namespace

ConnectionMover::ConnectionMover(Clients& clients, const ConnectionServices& services)
    : clients_(clients), services_(services), context_(services.context), load_(context_.started_at()) {}

ConnectionMover::~ConnectionMover() = default;

void ConnectionMover::do_work(Nanos now) {
  if (load_.is_due(now)) load_.sample(context_.env().net.usage(), now);
  if (phase_ == Phase::draining) drain(now);
}

// --- the source ---

void ConnectionMover::consider(Connection& connection) {
  if (!idle() || context_.shutting_down()) return;
  const auto window = connection.affinity().finish_window(context_.env().clock.now());
  if (!window) return;
  const CoreId self = context_.router().self();
  CoreId target = window->preferred.value_or(self);
  // Connections that moved here under a light load may have become busy since.
  if (load_.is_overloaded() && connection.affinity().home() != self) target = connection.affinity().home();
  if (target == self) return;
  phase_ = Phase::offering;
  connection_ = &connection;
  call_.connection_load = load_.of_connection(window->load);
  call_.source_load = load_.value();
  call_.source_connections = clients_.count();
  call_.session_bytes = session_bytes_of(connection.fetch_session);
  context_.router().call<&ConnectionMover::receive_offer, &ConnectionMover::finish_offer>(target, call_);
}

void ConnectionMover::forget(const Connection& connection) {
  if (connection_ != &connection) return;
  connection_ = nullptr;
  if (phase_ == Phase::draining) phase_ = Phase::idle;
}

void ConnectionMover::finish_offer(const MoveCall& call) {
  phase_ = Phase::idle;
  if (connection_ == nullptr || !call.accepted) return;
  phase_ = Phase::draining;
  drain_deadline_ = context_.env().clock.now() + kDrainForMoveMax;
  // An overloaded core must try again soon if the connection does not drain in time.
  if (!load_.is_overloaded()) connection_->affinity().back_off();
}

void ConnectionMover::drain(Nanos now) {
  // The target may hand the connection back, so new clients must not be about to take its slot.
  const std::uint64_t slots = context_.options().connections_max;
  const bool crowded = context_.env().net.usage().connections > slots - slots / 4;
  if (now >= drain_deadline_ || crowded || context_.shutting_down()) {
    phase_ = Phase::idle;
    return connection_->cancel_move();
  }
  call_.connection = connection_->try_detach();
  if (call_.connection == nullptr) return;
  phase_ = Phase::transferring;
  clients_.remove(*connection_);
  load_.add(-call_.connection_load);
  call_.session_bytes = session_bytes_of(call_.connection->fetch_session.get());
  call_.catalog_index = context_.cluster().catalog().applied();
  call_.transfer_id = context_.env().prng.next();
  transfer_digest_ ^= call_.transfer_id;
  context_.router().call<&ConnectionMover::receive_transfer, &ConnectionMover::finish_transfer>(call_.target,
                                                                                                call_);
}

void ConnectionMover::finish_transfer(MoveCall& call) {
  phase_ = Phase::idle;
  if (call.connection == nullptr) return;
  load_.add(call.connection_load);
  attach(call);
}

// --- the target ---

// The node assigns new connections to the cores in turn, and a full core rejects them. Moves must therefore
// not bring one core much closer to its limit than the others.
void ConnectionMover::receive_offer(MoveCall& call) {
  const std::size_t surplus_max = context_.options().connections_max / 16;
  call.accepted = has_room(call) && clients_.count() <= call.source_connections + surplus_max &&
                  load_.can_take(call.connection_load, call.source_load);
  if (call.accepted) load_.add(call.connection_load);
  context_.router().reply(call);
}

// A core with an older catalog would apply users and ACLs that the client has already seen replaced.
void ConnectionMover::receive_transfer(MoveCall& call) {
  if (has_room(call) && context_.cluster().catalog().applied() >= call.catalog_index) {
    context_.metrics().connections_moved.add();
    attach(call);
  }
  context_.router().reply(call);
}

bool ConnectionMover::has_room(const MoveCall& call) const {
  return !context_.shutting_down() && !services_.request_manager.is_under_pressure() &&
         context_.env().net.usage().connections < context_.options().connections_max / 2 &&
         services_.fetch_sessions.has_room(call.session_bytes);
}

void ConnectionMover::attach(MoveCall& call) {
  transfer_digest_ ^= call.transfer_id;
  clients_.attach(*call.connection);
  call.connection.reset();
}

}  // namespace esc::broker
