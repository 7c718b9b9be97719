// The part of Connection that drains, detaches and attaches it for a move (connection_mover.h).
#include <utility>

#include "../fetch/fetch_session.h"
#include "connection.h"

namespace esc::broker {

MovingConnection::MovingConnection() = default;
MovingConnection::~MovingConnection() = default;

void Connection::count_call(CoreId core) {
  if (affinity_ == nullptr) {
    const MoveWindow window = context_.options().move_window;
    if (window.duration == 0) return;
    affinity_ = std::make_unique<CoreAffinity>(context_.router().self(), context_.router().cores(), window,
                                               context_.env().clock.now());
  }
  affinity_->count_call(core);
}

// The connection keeps reading while a request other than Produce is in progress. Such a request may wait
// for long, and even for a later request of the same client.
bool Connection::pauses_for_move() {
  if (!moving_ || closing_ || discards_input_ || frame_bytes_ != 0 || prefix_bytes_ != 0) return false;
  const auto may_wait = [](const Request& request) {
    return !request.complete &&
           (request.header.api == nullptr || request.header.api->key != wire::ApiKey::produce);
  };
  return requests_.find_if(may_wait) == nullptr;
}

void Connection::cancel_move() {
  moving_ = false;
  retry();
}

std::unique_ptr<MovingConnection> Connection::try_detach() {
  moving_ = true;
  if (!pauses_for_move()) {
    if (receive_paused_ && stalled_.empty()) retry();  // more input arrived before the pause took effect
    return nullptr;
  }
  pause_receive();
  if (!requests_.empty() || !stalled_.empty() || held_until_ != 0 || response_timer_.armed()) return nullptr;
  auto stream = context_.env().net.try_detach(id_);
  if (!stream) return nullptr;
  closing_ = true;
  context_.env().clock.disarm(idle_timer_);
  request_manager_.request_memory_queue().leave(memory_waiter_);
  if (quotas != nullptr) quotas->drop_meters();

  auto moving = std::make_unique<MovingConnection>();
  moving->stream = std::move(*stream);
  moving->listener = listener_;
  moving->client = std::move(client_);
  moving->login = std::move(login_);
  moving->labels = std::move(labels_);
  moving->quotas = std::move(quotas);
  moving->affinity = std::move(affinity_);
  if (fetch_session != nullptr) moving->fetch_session = services_.fetch_sessions.detach(*fetch_session);
  moving->opened_at = opened_at_;
  moving->last_progress = last_progress_;
  moving->search_since = search_since;
  moving->batch_rejected_at = batch_rejected_at;
  moving->is_librdkafka = is_librdkafka;
  return moving;
}

void Connection::attach(io::ConnectionId id, MovingConnection& moving) {
  reset(id, moving.listener);
  has_sent_request_ = true;
  client_ = std::move(moving.client);
  login_ = std::move(moving.login);
  labels_ = std::move(moving.labels);
  quotas = std::move(moving.quotas);
  affinity_ = std::move(moving.affinity);
  if (moving.fetch_session != nullptr)
    services_.fetch_sessions.attach(std::move(moving.fetch_session), *this);
  opened_at_ = moving.opened_at;
  last_progress_ = moving.last_progress;
  search_since = moving.search_since;
  batch_rejected_at = moving.batch_rejected_at;
  is_librdkafka = moving.is_librdkafka;
  watch_idle();
}

}  // namespace esc::broker
