#include "esc/async_client/kafka_link.h"

#include <utility>

#include "esc/async_client/token_fetcher.h"
#include "esc/auth/node_access.h"
#include "esc/base/host_port.h"
#include "esc/base/text.h"
#include "esc/client/sasl_client.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"

namespace esc::async_client {
namespace {

using Transferred = Result<std::size_t>;

constexpr std::size_t kRetainedResponseBytesMax = 8 * kMiB;
constexpr std::size_t kEncryptedAtOnceBytes = 64 * kKiB;
constexpr std::size_t kSaslReasonBytesShown = 1000;

Error explain_tls_failure(const std::string& address, const client::ClientError& failure) {
  using Kind = client::ClientError::Kind;
  const std::string cause = failure.cause.empty() ? "the server closed the connection" : shown(failure.cause);
  switch (failure.kind) {
    case Kind::no_tls:
      return {
          KafkaLink::kOtherProtocol,
          address +
              " does not use TLS. Check the port, or set security.protocol to PLAINTEXT or SASL_PLAINTEXT"};
    case Kind::not_trusted:
      return {Errc::invalid_argument,
              address + " has a certificate that is not trusted: " + cause +
                  ". Set ssl.truststore.location or ssl.ca.location to the certificate of its CA"};
    case Kind::other_host:
      return {Errc::invalid_argument,
              address +
                  " has a certificate that does not match the host name. Use a name from the certificate in "
                  "bootstrap.servers and in the broker's advertised.listeners"};
    case Kind::bad_key_store:
      return {Errc::invalid_argument,
              address + " requested the client certificate, which cannot be loaded: " + cause +
                  ". Check the ssl.keystore and ssl.key settings"};
    case Kind::wants_certificate:
      return {KafkaLink::kLoginRejected, address +
                                             " requires a client certificate. Set ssl.keystore.location, or "
                                             "ssl.certificate.location and ssl.key.location"};
    case Kind::certificate_rejected:
      return {KafkaLink::kLoginRejected, address + " rejected the client certificate: " + cause +
                                             ". Use a valid certificate from a CA that the server trusts"};
    default:
      return {Errc::closed,
              address + ": the TLS handshake failed: " + cause +
                  ". Check that the listener supports TLS 1.2 or later, and see the broker's log"};
  }
}

Error explain_sasl_rejection(const std::string& address, std::string_view reason, std::string_view settings) {
  constexpr std::string_view kFailed = "SASL authentication failed";
  std::string text = shown(cut(reason, kSaslReasonBytesShown));
  if (!reason.starts_with(kFailed))
    text = std::string(kFailed) + ": " + text;  // escd sends these words itself
  return {KafkaLink::kLoginRejected, address + ": " + text + ". Check " + std::string(settings)};
}

Error explain_sasl_interruption(Error error) {
  if (error.code == Errc::closed || error.code == Errc::unsupported)
    error.message += " during SASL authentication. Check security.protocol, and see the broker's log";
  return error;
}

}  // namespace

KafkaLink::KafkaLink(boost::asio::io_context& context, std::string address, const std::string& route)
    : address_(std::move(address)),
      socket_(context, route.empty() ? address_ : route),
      request_tracker_(auth::kNodeClientId) {}

Task<Status> KafkaLink::connect(Nanos time_limit) {
  const auto connected =
      co_await async::ended<Transferred>([&](auto done) { socket_.connect(time_limit, done); });
  if (!connected) co_return std::unexpected(connected.error());
  usable_ = true;
  co_return Status{};
}

Task<Status> KafkaLink::start_tls(ops::NodeKey key, Nanos time_limit) {
  key_ = key;
  const auto started =
      co_await async::ended<Transferred>([&](auto done) { socket_.start_tls(key, time_limit, done); });
  if (!started) co_return std::unexpected(started.error());
  co_return Status{};
}

Task<Status> KafkaLink::open(Nanos time_limit, std::optional<ops::NodeKey> key) {
  Status status = co_await connect(time_limit);
  if (!status) co_return status;
  if (key) status = co_await start_tls(*key, time_limit);
  if (status) status = co_await fetch_api_versions(time_limit);
  if (!status && status.error().code == Errc::closed) status.error().code = kOtherProtocol;
  usable_ = status.has_value();
  co_return status;
}

Task<Status> KafkaLink::open_with(const client::Access& access, TokenFetcher& tokens,
                                  std::string_view client_id, Nanos time_limit) {
  request_tracker_ = client::RequestTracker(client_id);
  Status status = co_await connect(time_limit);
  if (!status) {
    status.error().message += ". Check the address and the broker's advertised.listeners";
    co_return status;
  }
  if (access.tls) status = co_await start_tls_with(access, time_limit);
  if (status) status = co_await fetch_api_versions(time_limit);
  if (!status) status.error() = explain_open_failure(status.error());
  if (status && access.login) status = co_await authenticate_with(*access.login, tokens, time_limit);
  may_need_authentication_ = !access.login;
  usable_ = usable_ && status.has_value();
  co_return status;
}

Task<Status> KafkaLink::start_tls_with(const client::Access& access, Nanos time_limit) {
  auto session = client::TlsClientSession::open(access, host_of(address_));
  if (!session) {
    co_return fail(Errc::invalid_argument, address_ + ": cannot start TLS: " + session.error() +
                                               ". Check ssl.truststore.location or ssl.ca.location");
  }
  tls_ = std::move(*session);
  socket_.expire_after(time_limit);
  const ByteView nothing;
  Status status = co_await send(nothing);
  while (status && !tls_->is_open()) {
    status = co_await receive();
    const Status sent = co_await send(nothing);  // after a failure, this sends the TLS alert
    if (status) status = sent;
  }
  co_return status;
}

// With TLS 1.3, the server rejects a client certificate only after the client has finished its handshake.
Error KafkaLink::explain_open_failure(Error error) const {
  const bool closed = error.code == Errc::closed;
  if (tls_ == nullptr && (closed || inbox_.has_tls_alert())) {
    return {kOtherProtocol, address_ +
                                " rejected the first request, so it probably requires TLS. Set "
                                "security.protocol to SSL or SASL_SSL"};
  }
  if (closed && (tls_->has_failed() || !tls_->is_open()))
    return explain_tls_failure(address_, tls_->failure());
  if (closed) {
    error.message = address_ +
                    " closed the connection after the TLS handshake. Check whether the listener requires a "
                    "client certificate or rejects it, and see the broker's log";
  } else if (error.code != Errc::invalid_argument) {
    error.message += ". Check the port and security.protocol";
  }
  return error;
}

Task<Status> KafkaLink::authenticate_with(const client::SaslCredentials& login, TokenFetcher& tokens,
                                          Nanos time_limit) {
  auto sasl = co_await tokens.start_sasl(login, time_limit);
  if (!sasl) {
    co_return fail(sasl.error().code, address_ + ": cannot get an OAuth token from " + sasl.error().message +
                                          ". Check the sasl.oauthbearer settings");
  }
  const wire::SaslHandshakeRequest handshake{.mechanism = sasl->mechanism()};
  const auto offer = co_await call<wire::SaslHandshakeResponse>(handshake, time_limit, /*newest=*/1);
  if (!offer) co_return std::unexpected(explain_sasl_interruption(offer.error()));
  const Status offered = sasl->check_offer(offer->message);
  if (!offered)
    co_return std::unexpected(
        explain_sasl_rejection(address_, offered.error().message, "sasl.mechanism and security.protocol"));
  const std::string_view settings =
      login.tokens != nullptr ? "the sasl.oauthbearer settings" : "the user name and the password";
  while (!sasl->is_complete()) {
    const wire::SaslAuthenticateRequest request{.auth_bytes = sasl->message()};
    const auto reply = co_await call<wire::SaslAuthenticateResponse>(request, time_limit);
    if (!reply && sasl->token_rejection().empty())
      co_return std::unexpected(explain_sasl_interruption(reply.error()));
    if (!reply)
      co_return std::unexpected(explain_sasl_rejection(address_, sasl->token_rejection(), settings));
    const Status taken = sasl->take(reply->message);
    if (!taken) co_return std::unexpected(explain_sasl_rejection(address_, taken.error().message, settings));
  }
  is_authenticated_ = true;
  renew_at_ = sasl->renew_at();
  co_return Status{};
}

Task<Status> KafkaLink::fetch_api_versions(Nanos time_limit) {
  // Every broker supports version 0, and its response has all the fields that are needed.
  const wire::ApiVersionsRequest request;
  const ByteView message = request_tracker_.ask(ByteSpan(request_.get(), kRequestBufferBytes), request, 0);
  const Result<ByteView> body = co_await exchange(message, time_limit);
  if (!body) co_return std::unexpected(body.error());
  versions_ = client::Reply<wire::ApiVersionsResponse>(*body, 0);
  if (!versions_) co_return fail(Errc::corruption, address_ + " does not use the Kafka protocol");
  co_return Status{};
}

// A release without SASL lacks the handshake or rejects the mechanism. Both count as success, because such a
// node requires no authentication.
Task<Status> KafkaLink::authenticate_sasl(Nanos time_limit, const KafkaCredentials& login) {
  is_authenticated_ = false;
  client::SaslClient sasl(login.hash, login.user, login.password, login.acts_for, login.extensions);
  const wire::SaslHandshakeRequest requested{.mechanism = sasl.mechanism()};
  const auto offer = co_await call<wire::SaslHandshakeResponse>(requested, time_limit);
  if (!offer && offer.error().code == Errc::unsupported) co_return Status{};
  if (!offer) co_return std::unexpected(offer.error());
  if (offer->message.error_code != wire::ErrorCode::none) co_return Status{};
  while (!sasl.is_complete()) {
    const wire::SaslAuthenticateRequest request{.auth_bytes = sasl.message()};
    const auto reply = co_await call<wire::SaslAuthenticateResponse>(request, time_limit);
    if (!reply) co_return std::unexpected(reply.error());
    const Status taken = sasl.take(reply->message);
    if (taken) continue;
    if (reply->message.error_code != wire::ErrorCode::none)
      co_return fail(kLoginRejected, shown(taken.error().message));
    co_return fail(taken.error().code, address_ + ": " + taken.error().message);
  }
  is_authenticated_ = true;
  co_return Status{};
}

Task<Status> KafkaLink::perform(KafkaCall& call, Nanos time_limit, std::int16_t newest) {
  const auto version = client::pick_version(versions_.message, call.api(), newest);
  if (!version) co_return fail(Errc::unsupported, address_ + " does not support the required API version");
  if (!usable_) co_return fail(Errc::closed, address_ + ": an earlier request failed");
  ByteView request = call.encode(request_tracker_, ByteSpan(request_.get(), kRequestBufferBytes), *version);
  if (request.empty() && request_bytes_max_ > kRequestBufferBytes) {
    large_request_ = std::make_unique_for_overwrite<std::byte[]>(request_bytes_max_);
    request = call.encode(request_tracker_, ByteSpan(large_request_.get(), request_bytes_max_), *version);
  }
  const Result<ByteView> body = co_await exchange(request, time_limit);
  large_request_.reset();
  if (!body) co_return std::unexpected(body.error());
  if (!call.decode(*body, *version))
    co_return fail(Errc::corruption, address_ + " sent a malformed response");
  co_return Status{};
}

Task<Result<ByteView>> KafkaLink::exchange(ByteView request, Nanos time_limit) {
  if (request.empty()) co_return fail(Errc::too_large, "the request is too large");
  usable_ = false;
  if (std::exchange(last_response_bytes_, 0) > kRetainedResponseBytesMax) inbox_ = client::Inbox();
  socket_.expire_after(time_limit);
  Status status = co_await send(request);
  while (true) {
    if (const auto message = inbox_.next()) {
      const auto body = request_tracker_.take(*message);
      if (!body)
        co_return fail(Errc::corruption, address_ + " sent a response that does not match the request");
      // With TLS, one read can deliver both the response and the end of the session.
      usable_ = status.has_value() && inbox_.empty();
      may_need_authentication_ = false;
      last_response_bytes_ = message->size();
      co_return *body;
    }
    if (inbox_.broken() != nullptr)
      co_return fail(Errc::corruption, address_ + " does not use the Kafka protocol");
    if (!status) co_return std::unexpected(explain_disconnect(status.error()));
    status = co_await receive();
  }
}

// The protocol has no error for a missing authentication, so the server closes the connection.
Error KafkaLink::explain_disconnect(Error error) const {
  if (error.code != Errc::closed || !may_need_authentication_) return error;
  error.message = address_ +
                  " closed the connection at the first request after ApiVersions, so it probably requires "
                  "SASL. Set security.protocol to " +
                  (tls_ != nullptr ? "SASL_SSL" : "SASL_PLAINTEXT") +
                  ", and set sasl.mechanism and the credentials";
  if (tls_ != nullptr && tls_->sent_certificate())
    error.message += ". The server may also have rejected the user of the client certificate";
  return error;
}

Task<Status> KafkaLink::send(ByteView bytes) {
  Status status;
  if (tls_ == nullptr) {
    status = co_await write_all(bytes);
    co_return status;
  }
  do {
    const ByteView piece = bytes.first(std::min(bytes.size(), kEncryptedAtOnceBytes));
    bytes = bytes.subspan(piece.size());
    if (!tls_->say(piece)) co_return fail(Errc::closed, address_ + ": the TLS session has ended");
    const ByteView output = tls_->output();
    status = co_await write_all(output);
    tls_->sent(output.size());
  } while (status && !bytes.empty());
  if (!status) (void)take_tls_messages();  // a TLS alert may have arrived
  co_return status;
}

Task<Status> KafkaLink::write_all(ByteView bytes) {
  while (!bytes.empty()) {
    const auto sent = co_await async::ended<Transferred>([&](auto done) { socket_.write_some(bytes, done); });
    if (!sent) co_return std::unexpected(sent.error());
    bytes = bytes.subspan(*sent);
  }
  co_return Status{};
}

Task<Status> KafkaLink::receive() {
  const ByteSpan room = tls_ != nullptr ? tls_->room() : inbox_.room();
  const auto read = co_await async::ended<Transferred>([&](auto done) { socket_.read_some(room, done); });
  if (!read) co_return std::unexpected(read.error());
  if (tls_ == nullptr) {
    inbox_.filled(*read);
  } else if (!tls_->take(*read, inbox_)) {
    const std::string cause = tls_->has_failed() ? " (" + shown(tls_->failure().cause) + ")" : "";
    co_return fail(Errc::closed, address_ + ": the TLS session has ended" + cause);
  }
  co_return Status{};
}

bool KafkaLink::take_tls_messages() const {
  const std::size_t bytes = socket_.read_available(tls_->room());
  client::Inbox unrequested;  // writing to inbox_ would invalidate the last response
  return bytes == 0 || (tls_->take(bytes, unrequested) && unrequested.empty());
}

bool KafkaLink::usable() const {
  if (usable_ && tls_ != nullptr) usable_ = take_tls_messages();
  return usable_ && client::Deadline::clock::now() < renew_at_ && socket_.idle();
}

}  // namespace esc::async_client
