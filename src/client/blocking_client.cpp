#include "esc/client/blocking_client.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "esc/auth/node_access.h"
#include "esc/base/text.h"
#include "esc/client/sasl_client.h"
#include "esc/wire/api/metadata.h"
#include "token_source.h"

namespace esc::client {

using Kind = ClientError::Kind;

namespace {

constexpr auto kRenewedSessionMin = std::chrono::milliseconds(500);
// An isolated node holds a request for two seconds before it closes the connection, so the probe is shorter.
constexpr auto kAuthenticationProbeTimeout = std::chrono::milliseconds(1800);

}  // namespace

Result<BlockingClient> BlockingClient::connect(const std::string& address, const ClientProgram& speaker,
                                               Deadline connected_by, Deadline deadline) {
  auto socket = Socket::open(address, connected_by, speaker.message_bytes_max, speaker.access);
  if (!socket) return fail(socket.error().code, speaker.explain(socket.error()));
  BlockingClient client(std::move(*socket), address, speaker, deadline);
  // Every broker supports version 0, and its response has all the fields that are needed.
  auto versions = client.call_at<wire::ApiVersionsResponse>(wire::ApiVersionsRequest{}, 0);
  if (!versions) return std::unexpected(versions.error());
  client.versions_ = std::move(*versions);
  if (speaker.access != nullptr && speaker.access->login && !is_path(address)) {
    if (Status status = client.authenticate_sasl(*speaker.access->login); !status)
      return std::unexpected(std::move(status.error()));
  } else {
    client.may_need_authentication_ = !is_path(address) && client.offers(wire::ApiKey::sasl_handshake);
  }
  return client;
}

Status BlockingClient::reauthenticate_if_due() {
  if (!reauthentication_due()) return {};
  reauthenticate_at_ = Deadline::max();
  const SaslCredentials& login = *client_program_.access->login;
  Status status = authenticate_sasl(login);
  if (status && login.tokens != nullptr && session_lifetime_.count() > 0 &&
      session_lifetime_ < kRenewedSessionMin) {
    status =
        failure(wire::ApiKey::sasl_authenticate, Kind::no_token, Errc::invalid_argument,
                shown(login.tokens->endpoint().url) + ": the token expires now and has not been replaced");
  }
  if (!status) socket_.reset();
  return status;
}

Status BlockingClient::authenticate_sasl(const SaslCredentials& login) {
  const auto rejected = [&](wire::ApiKey api, std::string why) {
    return failure(api, Kind::authentication_failed, Errc::invalid_argument, std::move(why));
  };
  auto sasl = start_sasl(login, deadline_);
  if (!sasl)
    return failure(wire::ApiKey::sasl_authenticate, Kind::no_token, sasl.error().code, sasl.error().message);
  // This client id lets a node authenticate regardless of the listener's enabled mechanisms.
  if (login.user.starts_with(auth::kNodeUserPrefix)) request_tracker_ = RequestTracker(auth::kNodeClientId);
  const auto begun = call<wire::SaslHandshakeResponse>(
      wire::SaslHandshakeRequest{.mechanism = sasl->mechanism()}, /*newest=*/1);
  if (!begun) return std::unexpected(begun.error());
  if (const Status offered = sasl->check_offer(begun->message); !offered)
    return rejected(wire::ApiKey::sasl_handshake, offered.error().message);
  while (!sasl->is_complete()) {
    const auto reply =
        call<wire::SaslAuthenticateResponse>(wire::SaslAuthenticateRequest{.auth_bytes = sasl->message()});
    if (!reply && sasl->token_rejection().empty()) return std::unexpected(reply.error());
    if (!reply) return rejected(wire::ApiKey::sasl_authenticate, sasl->token_rejection());
    if (const Status taken = sasl->take(reply->message); !taken)
      return rejected(wire::ApiKey::sasl_authenticate, taken.error().message);
  }
  session_lifetime_ = sasl->session_lifetime();
  reauthenticate_at_ = sasl->renew_at();
  return {};
}

bool BlockingClient::grow_request_buffer() {
  if (request_bytes_ >= client_program_.request_bytes_max) return false;
  request_bytes_ = std::min(request_bytes_ * 4, client_program_.request_bytes_max);
  request_ = std::make_unique_for_overwrite<std::byte[]>(request_bytes_);
  return true;
}

Status BlockingClient::send_encoded(wire::ApiKey api, ByteView request) {
  if (request.empty()) return failure(api, Kind::request_too_long, Errc::too_large);
  if (socket_ != nullptr) socket_->queue(request);
  if (const auto sent = transfer(api, Until::sent); !sent) return std::unexpected(sent.error());
  return {};
}

Result<ByteView> BlockingClient::transfer(wire::ApiKey api, Until until) {
  if (socket_ == nullptr) return failure(api, Kind::closed, Errc::closed, "an earlier request failed");
  auto socket = std::exchange(socket_, nullptr);  // restored on success
  bool open = true;
  int error = 0;
  while (true) {
    if (open && !socket->flush()) {
      error = errno;
      (void)socket->receive();  // a TLS alert may have arrived
      return explain_close(api, *socket, Kind::not_sent, error);
    }
    if (until == Until::sent && !socket->pending()) {
      socket_ = std::move(socket);
      return ByteView();
    }
    if (const auto message = until == Until::response ? socket->next_message() : std::nullopt) {
      const auto body = request_tracker_.take(*message);
      if (!body) return unreadable(api, body.error());
      socket_ = std::move(socket);
      may_need_authentication_ = false;
      return *body;
    }
    if (const char* why = socket->broken()) {
      const Kind kind = socket->has_tls_alert() ? Kind::wants_tls : Kind::not_kafka;
      return failure(api, kind, Errc::corruption, kind == Kind::not_kafka ? why : "");
    }
    // With TLS, one read can deliver both the response and the end of the connection.
    if (!open) return explain_close(api, *socket, Kind::closed, error);
    if (!socket->wait(deadline_)) return failure(api, Kind::no_response, Errc::timeout);
    open = socket->receive();
    error = errno;
  }
}

std::unexpected<Error> BlockingClient::explain_close(wire::ApiKey api, const Socket& socket, Kind kind,
                                                     int error) const {
  if (const auto tls = socket.tls_failure()) return failure(api, tls->kind, tls->code, tls->cause);
  const bool is_plain = client_program_.access == nullptr || !client_program_.access->tls;
  const bool is_first = api == wire::ApiKey::api_versions && !is_path(address_);
  const bool is_unauthenticated = may_need_authentication_ && requires_authentication();
  // Older nodes close at once. Newer ones still serve ApiVersions, because the client may continue with SASL.
  if ((is_first || is_unauthenticated) && socket.sent_certificate())
    return failure(api, Kind::certificate_rejected, Errc::closed,
                   "the certificate is trusted, but its user is locked, matches none of tls.principal_rules, "
                   "or cannot be looked up now");
  if (kind == Kind::closed && is_plain && is_first) kind = Kind::wants_tls;
  if (is_unauthenticated) kind = Kind::wants_authentication;
  return failure(api, kind, Errc::closed, error == 0 ? "" : std::strerror(error));
}

// The protocol has no error for a missing authentication: the server closes the connection. A node without a
// quorum does that too, but it still responds to a Metadata request that names no topics.
bool BlockingClient::requires_authentication() const {
  const Deadline deadline =
      std::min<Deadline>(deadline_, Deadline::clock::now() + kAuthenticationProbeTimeout);
  auto probe = connect(address_, client_program_, deadline, deadline);
  if (!probe) return false;
  probe->may_need_authentication_ = false;
  wire::MetadataRequest request;
  request.topics = wire::Array<wire::MetadataRequest::Topic>();
  const auto reply = probe->call<wire::MetadataResponse>(request);
  return !reply && reply.error().code == Errc::closed;
}

std::unexpected<Error> BlockingClient::failure(wire::ApiKey api, Kind kind, Errc code, std::string cause,
                                               std::size_t position) const {
  return fail(code, client_program_.explain(
                        {kind, code, std::move(cause), position, address_, &wire::api_info(api)}));
}

std::unexpected<Error> BlockingClient::unreadable(wire::ApiKey api, const wire::DecodeError& error) const {
  const Kind kind = error.code == Errc::out_of_order ? Kind::foreign_response : Kind::malformed_response;
  return failure(api, kind, Errc::corruption, error.reason, error.position);
}

}  // namespace esc::client
