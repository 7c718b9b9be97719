#include "connection.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "esc/base/assert.h"

namespace esc::tls {
namespace {

constexpr Nanos kCloseNotifyTimeout = kSecond;
constexpr Nanos kCertificateEvery = 10 * kSecond;  // interval for rechecking a client certificate

// Returns true if the alert means that the client rejected the server's certificate.
bool certificate_is_rejected(int reason) {
  switch (reason) {
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE: return true;
    default: return false;
  }
}

// The TLS state of a connection between two cores. The session may hold part of a received record.
struct DetachedSession : io::DetachedConnection::Layer {
  std::unique_ptr<Session> session;
  const Credentials* credentials = nullptr;
  ssl_ctx_st* certificate_by = nullptr;
  std::optional<std::string> client_address;
};

}  // namespace

Connection::Connection(TlsNet& net, std::uint32_t slot)
    : net_(net), id_{.slot = slot, .generation = 0}, handshake_(net.inner_, net.options_.give_away, *this) {
  timer_.context = this;
  timer_.fire = [](io::Timer& timer) {
    auto& self = *static_cast<Connection*>(timer.context);
    if (self.certificate_ends_ != 0) return self.watch_certificate();
    self.closing_ = true;
    self.net_.inner_.close(self.inner_);
  };
}

Connection::~Connection() {
  net_.clock_.disarm(timer_);
}

std::expected<io::ConnectionId, Errc> Connection::open(io::AcceptedSocket socket, const ListenerTls& listener,
                                                       io::ConnectionHandler& handler) {
  const auto inner = net_.inner_.adopt(socket, *this);
  if (!inner) return inner;
  reset(*inner, handler);
  credentials_ = listener.credentials;
  certificate_by_ = credentials_->context();  // read once: another thread may change it
  session_ = std::make_unique<Session>(certificate_by_);
  session_->ask_for_certificate(listener.certificates, net_.clock_.wall_ms());
  handshake_.begin(inner_, *session_);
  is_new_ = true;
  net_.clock_.arm(timer_, net_.clock_.now() + net_.options_.handshake_max);
  return id_;
}

void Connection::reset(io::ConnectionId inner, io::ConnectionHandler& handler) {
  inner_ = inner;
  ++id_.generation;
  handler_ = &handler;
  certificate_ends_ = 0;
  peer_subject_.clear();
  peer_alternative_names_.clear();
  client_address_.reset();
  is_new_ = owner_sends_ = sending_ = closing_ = abrupt_ = false;
  closed_.reset();
}

// --- moving to another core ---

std::optional<io::DetachedConnection> Connection::try_detach() {
  if (closing_ || owner_sends_ || sending_ || handshake_.step_in_progress() ||
      session_->state() != Session::State::open)
    return std::nullopt;
  auto detached = net_.inner_.try_detach(inner_);
  if (!detached) return std::nullopt;
  auto state = std::make_unique<DetachedSession>();
  state->session = std::move(session_);
  state->credentials = credentials_;
  state->certificate_by = certificate_by_;
  state->client_address = std::move(client_address_);
  detached->layer = std::move(state);
  net_.clock_.disarm(timer_);
  handler_ = nullptr;
  net_.free_.push_back(this);
  return detached;
}

std::expected<io::ConnectionId, Errc> Connection::reattach(io::DetachedConnection detached,
                                                           io::ConnectionHandler& handler) {
  const auto inner = net_.inner_.reattach({.socket = detached.socket}, *this);
  if (!inner) return inner;
  reset(*inner, handler);
  auto& state = static_cast<DetachedSession&>(*detached.layer);
  session_ = std::move(state.session);
  credentials_ = state.credentials;
  certificate_by_ = state.certificate_by;
  client_address_ = std::move(state.client_address);
  take_certificate();
  return id_;
}

// --- the handshake ---

void Connection::on_received(ByteView bytes, io::ReceiveLoan loan) {
  if (closing_) return net_.inner_.release(loan);
  if (!handshake_.step_in_progress() && session_->state() == Session::State::open)
    return receive(bytes, loan);
  if (std::exchange(is_new_, false) && bytes.front() != kHandshakeRecord) {
    net_.inner_.release(loan);
    reject("the client sent plaintext to a TLS listener",
           "set security.protocol=SSL in the client, or connect it to a listener without TLS");
    closing_ = true;
    // Send no alert. The Java client would read it as a response length and allocate 336 MB.
    return net_.inner_.close(inner_);
  }
  handshake_.receive(bytes, loan);
}

void Connection::on_step() {
  if (closed_) return finish_after_step();
  if (closing_) return;
  if (!client_address_ && !session_->output().empty()) client_address_ = net_.inner_.peer_address(inner_);
  push();
  if (session_->state() == Session::State::open) return begin_records();
  if (handshake_.go_on() || session_->state() == Session::State::shakes_hands) return;
  reject_failed();
}

// The first request may have come together with the end of the handshake.
void Connection::begin_records() {
  net_.clock_.disarm(timer_);
  take_certificate();
  for (const Handshake::Arrived& piece : handshake_.take_rest()) {
    if (closing_ || piece.bytes.empty()) {
      net_.inner_.release(piece.loan);
    } else {
      receive(piece.bytes, piece.loan);
    }
  }
}

void Connection::take_certificate() {
  peer_subject_ = session_->peer_subject();
  if (peer_subject_.empty()) return;
  peer_alternative_names_ = session_->peer_alternative_names();
  certificate_ends_ = session_->peer_ends();
  watch_certificate();
}

// Closes the connection if the certificate that authenticated the client has expired or its CA is no longer
// trusted.
void Connection::watch_certificate() {
  const WallMs now = net_.clock_.wall_ms();
  ssl_ctx_st* const context = credentials_->context();
  const bool same_cas = std::exchange(certificate_by_, context) == context;
  if (now < certificate_ends_ && (same_cas || session_->verify_peer_chain(context, now))) {
    const Nanos left =
        std::min<WallMs>(certificate_ends_ - now, kCertificateEvery / kMillisecond) * kMillisecond;
    return net_.clock_.arm(timer_, net_.clock_.now() + left);
  }
  reject("the client's certificate has expired or is no longer trusted",
         "give the client a new certificate from a CA in tls.client_ca_file or the listener's own "
         "client_ca_file");
  part();
}

// --- records ---

void Connection::receive(ByteView bytes, io::ReceiveLoan loan) {
  const ByteSpan plain = net_.buffers_->plaintext(loan, session_->room_for(bytes));
  const ByteView found = plain.first(session_->receive(bytes, plain));
  const bool goes_on = session_->state() == Session::State::open;
  push();  // sends any key update or alert
  if (found.empty()) {
    net_.release(loan);
  } else {
    handler_->on_received(found, loan);
  }
  if (goes_on || closing_) return;
  if (session_->state() == Session::State::failed) return reject_failed();
  part();
}

void Connection::send(std::span<const struct iovec> pieces) {
  if (closing_ || closed_) return;
  ESC_ASSERT_MSG(!owner_sends_, "one send at a time per connection");
  owner_sends_ = true;
  text_.begin(pieces);
  push();
  if (sending_ || handshake_.step_in_progress() || session_->state() != Session::State::open) return;
  sending_ = true;  // an empty send must also complete through the loop
  net_.inner_.send(inner_, {});
}

void Connection::push() {
  if (sending_ || handshake_.step_in_progress()) return;
  if (owner_sends_ && !closing_ && session_->state() == Session::State::open)
    text_.encrypt(*session_, *net_.buffers_);
  if (session_->output().empty()) return;
  in_flight_.swap(session_->output());
  sending_ = true;
  const struct iovec piece{in_flight_.data(), in_flight_.size()};
  net_.inner_.send(inner_, {&piece, 1});
}

void Connection::on_sent() {
  sending_ = false;
  net_.buffers_->recycle(in_flight_);
  std::vector<std::byte>().swap(in_flight_);  // an idle client holds no buffer
  push();
  if (sending_) return;
  if (closing_) return net_.inner_.close(inner_);
  if (!owner_sends_ || !text_.done()) return;
  owner_sends_ = false;
  handler_->on_sent();
}

bool Connection::on_sent_may_wait() {
  return owner_sends_ && !closing_ && !handshake_.step_in_progress() && text_.done() &&
         session_->output().empty() && handler_->on_sent_may_wait();
}

// --- closing ---

void Connection::reject(std::string_view reason, std::string_view fix) {
  const std::string client = client_address_ ? *client_address_ : net_.inner_.peer_address(inner_);
  net_.log_.log_limited(net_.limiter_, obs::LogLevel::warn, "client_closed",
                        {{"reason", reason}, {"client", client}, {"fix", fix}});
}

void Connection::reject_failed() {
  log_failure();
  part();
}

void Connection::log_failure() {
  const Session::Failure& failure = session_->failure();
  if (certificate_is_rejected(failure.reason)) {
    reject("the client rejected the certificate of this node: " + std::string(failure.text),
           "configure the client to trust the certificate's CA (ssl.ca.location, ssl.truststore.location) "
           "and to connect to a host name that the certificate lists");
  } else if (failure.reason == SSL_R_CERTIFICATE_VERIFY_FAILED ||
             failure.reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
    reject("the client's certificate was rejected: " + std::string(failure.text),
           "give the client a key and a certificate from a CA in tls.client_ca_file or the listener's own "
           "client_ca_file");
  } else if (failure.reason == SSL_R_UNSUPPORTED_PROTOCOL &&
             credentials_->min_version() == Version::tls_1_3) {
    reject("the client does not offer TLS 1.3, which tls.min_version requires",
           "enable TLS 1.3 in the client (Java: ssl.enabled.protocols), or set tls.min_version to 1.2");
  } else {
    reject("TLS failed: " + std::string(failure.text),
           "clients need TLS 1.2 or 1.3 with AES-GCM or ChaCha20");
  }
}

void Connection::close() {
  if (!closing_) part();
}

void Connection::reset_on_close() {
  abrupt_ = true;
  net_.inner_.reset_on_close(inner_);
}

// Closes the connection, if possible with close_notify, so that the client can rule out a truncation attack.
void Connection::part() {
  closing_ = true;
  certificate_ends_ = 0;
  if (handshake_.step_in_progress() || owner_sends_ || abrupt_) return net_.inner_.close(inner_);
  session_->end();
  push();
  if (!sending_) return net_.inner_.close(inner_);
  net_.clock_.arm(timer_, net_.clock_.now() + kCloseNotifyTimeout);
}

void Connection::on_closed(Errc reason) {
  // A client that rejects the certificate sends an alert and closes at once. The pending step reads that
  // alert.
  awaits_alert_ = !closing_ && client_address_.has_value();
  closed_ = reason;
  closing_ = true;
  net_.clock_.disarm(timer_);
  if (!handshake_.step_in_progress()) return finish();
  if (!awaits_alert_) handshake_.abandon();
}

void Connection::finish_after_step() {
  if (awaits_alert_ && handshake_.go_on()) return;
  if (awaits_alert_ && session_->state() == Session::State::failed) log_failure();
  finish();
}

void Connection::finish() {
  handshake_.give_back();
  session_.reset();
  std::vector<std::byte>().swap(in_flight_);
  io::ConnectionHandler& owner = *std::exchange(handler_, nullptr);
  net_.free_.push_back(this);
  owner.on_closed(*closed_);
}

}  // namespace esc::tls
