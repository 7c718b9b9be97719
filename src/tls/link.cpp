#include "link.h"

#include <array>
#include <utility>

#include "esc/base/assert.h"
#include "esc/tls/link_keys.h"

namespace esc::tls {
namespace {

constexpr std::string_view kOneSecret =
    "set the same cluster.secret on all nodes; this warning is temporary during a rotation with "
    "cluster.previous_secret_file";

// The TLS record for the fatal alert insufficient_security (RFC 8446, section 6). No plaintext message of a
// peer begins with its first byte.
constexpr std::array<std::uint8_t, 7> kTlsNeeded = {0x15, 3, 3, 0, 2, 2, 71};

}  // namespace

// --- opening ---

void Link::begin(io::ConnectionId inner, io::TransportHandler& handler, State state) {
  inner_ = inner;
  ++id_.generation;
  handler_ = &handler;
  state_ = state;
  host_.clear();
  is_second_way_ = heard_ = owner_closes_ = owner_sends_ = detaches_ = sending_ = false;
  closed_.reset();
}

std::expected<io::ConnectionId, Errc> Link::adopt(Handover& handover, io::TransportHandler& handler,
                                                  std::uint32_t silence_ms) {
  const auto inner = transport_.inner_.adopt(handover.inner, *this, silence_ms);
  if (!inner) return inner;
  session_ = std::move(handover.session);
  const State known = session_ != nullptr ? State::open : State::plain;
  begin(*inner, handler, handover.is_new ? State::listens : known);
  if (transport_.security_.policy == LinkPolicy::require) leave_if_plain();
  return id_;
}

std::expected<io::ConnectionId, Errc> Link::dial(const std::string& host, std::uint16_t port, Way way,
                                                 io::TransportHandler& handler, std::uint32_t silence_ms) {
  const auto inner = transport_.inner_.connect(host, port, *this, silence_ms);
  if (!inner) return inner;
  begin(*inner, handler, State::connects);
  host_ = host;
  port_ = port;
  silence_ms_ = silence_ms;
  way_ = way;
  return id_;
}

void Link::on_connected() {
  if (state_ != State::connects) return;
  if (way_ == Way::plain) {
    begin_plainly();
    return handler_->on_connected();
  }
  begin_handshake(Session::Role::client);
  handshake_.work();
}

void Link::begin_plainly() {
  state_ = State::plain;
  if (std::exchange(owner_sends_, false)) transport_.inner_.send(inner_, text_.rest());
}

// The alert makes the peer use TLS for its next attempt, so that it can learn the cluster's policy.
void Link::demand_tls() {
  transport_.complain("a peer connected without TLS, but this node requires TLS", "",
                      transport_.inner_.peer_address(inner_),
                      "if this repeats, set peer.tls = \"prefer\" on that node");
  const ByteView alert = std::as_bytes(std::span(kTlsNeeded));
  in_flight_.assign(alert.begin(), alert.end());
  sending_ = true;
  const struct iovec piece{in_flight_.data(), in_flight_.size()};
  transport_.inner_.send(inner_, {&piece, 1});
  leave();
}

void Link::on_received(ByteView bytes, io::ReceiveLoan loan) {
  if (state_ == State::listens) {
    if (bytes.front() == kHandshakeRecord) {
      begin_handshake(Session::Role::server);
    } else if (transport_.security_.policy == LinkPolicy::require) {
      demand_tls();
    } else {
      begin_plainly();
    }
  }
  if (state_ == State::plain && !host_.empty() && bytes.front() == std::byte{kTlsNeeded.front()}) {
    transport_.remember(std::exchange(host_, {}), port_, Way::by_secret);
    leave();
  }
  heard_ = true;
  switch (state_) {
    case State::plain:
      if (!host_.empty()) answered();
      return handler_->on_received(bytes, loan);
    case State::open: return receive(bytes, loan);
    case State::shakes_hands: return handshake_.receive(bytes, loan);
    case State::connects:
    case State::listens:
    case State::leaves: return transport_.inner_.release(loan);
  }
}

// --- the handshake ---

void Link::begin_handshake(Session::Role role) {
  const bool previous = role == Session::Role::client && way_ == Way::by_previous_secret;
  state_ = State::shakes_hands;
  session_ = std::make_unique<Session>(transport_.keys_->context(previous), role);
  handshake_.begin(inner_, *session_);
}

void Link::on_step() {
  if (owner_closes_) {
    if (closed_) end();
    return;
  }
  if (!closed_ && session_->state() == Session::State::open) return begin_records();
  push();
  if (handshake_.go_on()) return;
  if (closed_) return end();
  if (session_->state() == Session::State::shakes_hands) return;
  if (host_.empty() && session_->state() == Session::State::failed)
    transport_.complain("the connecting peer does not have this cluster's secret", session_->failure().text,
                        transport_.inner_.peer_address(inner_), kOneSecret);
  leave();
}

void Link::begin_records() {
  state_ = State::open;
  if (!host_.empty()) {
    answered();
    handler_->on_connected();  // its first send is combined with the last handshake message
  }
  push();
  for (const Handshake::Arrived& piece : handshake_.take_rest()) {
    if (state_ == State::open && !piece.bytes.empty()) {
      receive(piece.bytes, piece.loan);
    } else {
      transport_.inner_.release(piece.loan);
    }
  }
}

// Records that the peer accepted this attempt, and caches the mode if it was the fallback.
void Link::answered() {
  if (is_second_way_) transport_.remember(host_, port_, way_);
  host_.clear();
}

// --- records ---

void Link::receive(ByteView bytes, io::ReceiveLoan loan) {
  const ByteSpan plain = transport_.buffers_->plaintext(loan, session_->room_for(bytes));
  const ByteView found = plain.first(session_->receive(bytes, plain));
  const Session::State after = session_->state();
  push();  // sends any alert
  if (found.empty()) {
    transport_.release(loan);
  } else {
    handler_->on_received(found, loan);
  }
  if (after == Session::State::open || state_ != State::open) return;
  if (after == Session::State::failed)
    transport_.complain("data from the peer failed the TLS integrity check", session_->failure().text,
                        transport_.inner_.peer_address(inner_),
                        "if this repeats, check the network between the nodes");
  leave();
}

void Link::send(std::span<const struct iovec> pieces) {
  if (state_ == State::plain) return transport_.inner_.send(inner_, pieces);
  if (state_ == State::leaves) return;
  ESC_ASSERT_MSG(!owner_sends_, "one send at a time per connection");
  owner_sends_ = true;
  text_.begin(pieces);
  push();
  if (sending_ || state_ != State::open) return;
  sending_ = true;  // an empty send must also complete through the loop
  transport_.inner_.send(inner_, {});
}

void Link::push() {
  if (sending_ || owner_closes_ || closed_ || session_ == nullptr || handshake_.step_in_progress()) return;
  if (owner_sends_ && state_ == State::open) text_.encrypt(*session_, *transport_.buffers_);
  if (session_->output().empty()) return;
  in_flight_.clear();
  in_flight_.swap(session_->output());
  sending_ = true;
  const struct iovec piece{in_flight_.data(), in_flight_.size()};
  transport_.inner_.send(inner_, {&piece, 1});
}

void Link::on_sent() {
  if (state_ == State::plain) return handler_->on_sent();
  sending_ = false;
  transport_.buffers_->recycle(in_flight_);
  push();
  if (sending_) return;
  if (state_ == State::leaves) return transport_.inner_.close(inner_);
  if (detaches_) return transport_.inner_.detach(inner_);
  if (state_ != State::open || !owner_sends_ || !text_.done()) return;
  owner_sends_ = false;
  handler_->on_sent();
}

bool Link::on_sent_may_wait() {
  const bool is_last_chunk =
      state_ == State::open && owner_sends_ && text_.done() && session_->output().empty();
  return (state_ == State::plain || is_last_chunk) && handler_->on_sent_may_wait();
}

// --- closing ---

// The last handshake message may still be in flight. In that case, on_sent() detaches.
void Link::detach() {
  if (state_ == State::leaves || detaches_) return;
  ESC_ASSERT_MSG(!owner_sends_, "only an idle connection can be detached");
  detaches_ = true;
  if (!sending_) transport_.inner_.detach(inner_);
}

void Link::on_detached(io::AcceptedSocket socket) {
  auto handover = std::make_unique<Handover>();
  handover->inner = socket;
  handover->session = std::move(session_);
  finish().on_detached(Handover::wrap(std::move(handover)));
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the socket's handle owns the Handover

void Link::close() {
  owner_closes_ = true;
  state_ = State::leaves;
  transport_.inner_.close(inner_);
}

void Link::leave() {
  state_ = State::leaves;
  if (!sending_) transport_.inner_.close(inner_);
}

// A connection that is being detached is checked when it is adopted.
void Link::leave_if_plain() {
  const bool is_plain = state_ == State::plain || (state_ == State::connects && way_ == Way::plain);
  if (handler_ != nullptr && is_plain && !detaches_) leave();
}

void Link::on_closed(Errc reason) {
  closed_ = reason;
  if (!handshake_.step_in_progress()) end();
}

void Link::end() {
  const Errc reason = *closed_;
  handshake_.give_back();
  if (!host_.empty()) {
    transport_.forget(host_, port_);
    if (!owner_closes_ && dials_again(reason)) return;
    if (!owner_closes_) explain(reason);
  }
  finish().on_closed(reason);
}

// Returns the fallback mode to try, or nullopt if there is none or the peer is unreachable.
std::optional<Link::Way> Link::other_way(Errc reason) const {
  if (is_second_way_ || session_ == nullptr) return std::nullopt;
  if (session_->state() == Session::State::failed) {
    if (!transport_.keys_->has_previous()) return std::nullopt;
    return way_ == Way::by_secret ? Way::by_previous_secret : Way::by_secret;
  }
  // Releases without peer TLS close the connection without a response.
  const bool hung_up = !heard_ && reason != Errc::timeout;
  if (hung_up && transport_.security_.policy == LinkPolicy::prefer) return Way::plain;
  return std::nullopt;
}

bool Link::dials_again(Errc reason) {
  const auto other = other_way(reason);
  if (!other) return false;
  const auto inner = transport_.inner_.connect(host_, port_, *this, silence_ms_);
  if (!inner) return false;
  inner_ = *inner;
  state_ = State::connects;
  way_ = *other;
  is_second_way_ = true;
  heard_ = sending_ = false;
  closed_.reset();
  session_.reset();
  return true;
}

void Link::explain(Errc reason) {
  if (session_ == nullptr) return;  // no TLS handshake was started
  const std::string peer = host_ + ":" + std::to_string(port_);
  if (session_->state() == Session::State::failed) {
    transport_.complain("the nodes have different cluster secrets", session_->failure().text, peer,
                        kOneSecret);
  } else if (!heard_ && reason != Errc::timeout) {
    transport_.complain("the peer closed the connection before the TLS handshake", "", peer,
                        "no action is needed if that node is shutting down; otherwise read its server log");
  }
}

io::TransportHandler& Link::finish() {
  session_.reset();
  std::vector<std::byte>().swap(in_flight_);
  transport_.free_.push_back(this);
  return *std::exchange(handler_, nullptr);
}

}  // namespace esc::tls
