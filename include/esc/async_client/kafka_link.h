// A TCP connection to one broker that carries one Kafka request at a time. The `client` module encodes and
// decodes the messages.
//
// The connection cannot be used after a failure. Threading: the HTTP server's thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "esc/async_client/kafka_call.h"
#include "esc/async_client/names.h"
#include "esc/auth/credential.h"
#include "esc/auth/scram.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/client/access.h"
#include "esc/client/inbox.h"
#include "esc/client/reply.h"
#include "esc/client/request_tracker.h"
#include "esc/client/tls_client_session.h"
#include "esc/ops/tcp_client.h"

namespace esc::async_client {

class TokenFetcher;

// The SCRAM credentials of a connection.
struct KafkaCredentials {
  std::string user;
  std::string password;
  // The SASL authorization id, which names the user whose ACLs apply. If it is empty, the ACLs of `user`
  // apply. Only nodes may set this field.
  std::string acts_for{};
  auth::Hash hash = auth::Hash::sha_256;
  auth::NodeExtensions extensions{};
};

class KafkaLink {
 public:
  // `address` is HOST:PORT or [IPV6]:PORT. If `route` is not empty, the link reaches the broker at that
  // address.
  KafkaLink(boost::asio::io_context& context, std::string address, const std::string& route = {});
  KafkaLink(const KafkaLink&) = delete;
  KafkaLink& operator=(const KafkaLink&) = delete;

  // The error code that is returned if the broker rejects the TLS key, the client certificate, the SASL
  // mechanism or the credentials.
  static constexpr Errc kLoginRejected = Errc::not_found;
  // The error code that is returned if the broker closes a new connection. This happens when one side uses
  // TLS and the other does not.
  static constexpr Errc kOtherProtocol = Errc::corruption;

  // Connects, with TLS if there is a key, and requests the broker's API versions.
  [[nodiscard]] Task<Status> open(Nanos time_limit, std::optional<ops::NodeKey> key);
  // Connects to a broker of another cluster, with the TLS and SASL settings of `access`. `client_id` must
  // outlive the link, and `access` must stay valid until the task ends. The time limit applies separately to
  // each step. Getting an OAuth token from `tokens` is such a step.
  [[nodiscard]] Task<Status> open_with(const client::Access& access, TokenFetcher& tokens,
                                       std::string_view client_id, Nanos time_limit);
  // Authenticates by SCRAM. A later call replaces the principal.
  [[nodiscard]] Task<Status> authenticate_sasl(Nanos time_limit, const KafkaCredentials& login);
  // Returns true if the broker has verified the password. If the broker runs a release without SASL support,
  // authenticate_sasl() succeeds but this function still returns false.
  [[nodiscard]] bool is_authenticated() const { return is_authenticated_; }

  // Raises the limit for an encoded request, including its header, from 4 MiB to `bytes`. The link keeps the
  // additional memory only during a large request.
  void allow_requests_of(std::size_t bytes) { request_bytes_max_ = std::max(bytes, kRequestBufferBytes); }
  // Sends the request and decodes the response. Uses the highest common API version, up to `newest`. The body
  // that KafkaCall::decode() receives is valid until the next request.
  [[nodiscard]] Task<Status> perform(KafkaCall& call, Nanos time_limit, std::int16_t newest);
  // Like perform(), but takes a typed request and returns the decoded response.
  template <class Response, class Request>
  [[nodiscard]] Task<Result<client::Reply<Response>>> call(const Request& request, Nanos time_limit,
                                                           std::int16_t newest = INT16_MAX) {
    TypedKafkaCall<Request, Response> typed(request);
    Status status = co_await perform(typed, time_limit, newest);
    if (!status) co_return std::unexpected(std::move(status.error()));
    co_return std::move(typed.reply);
  }

  [[nodiscard]] const std::string& address() const { return address_; }
  // Returns the TLS pre-shared key, or nullopt if the connection has none.
  [[nodiscard]] std::optional<ops::NodeKey> key() const { return key_; }
  // Returns true if no operation has failed and the broker has not closed the connection. After open_with(),
  // also returns false once two thirds of the SASL session lifetime have passed (KIP-368).
  [[nodiscard]] bool usable() const;

 private:
  static constexpr std::size_t kRequestBufferBytes = 4 * kMiB;

  [[nodiscard]] Task<Status> connect(Nanos time_limit);
  [[nodiscard]] Task<Status> start_tls(ops::NodeKey key, Nanos time_limit);
  [[nodiscard]] Task<Status> fetch_api_versions(Nanos time_limit);
  [[nodiscard]] Task<Status> start_tls_with(const client::Access& access, Nanos time_limit);
  [[nodiscard]] Task<Status> authenticate_with(const client::SaslCredentials& login, TokenFetcher& tokens,
                                               Nanos time_limit);
  // Adds the probable cause to an error of the TLS handshake or the ApiVersions request of open_with().
  [[nodiscard]] Error explain_open_failure(Error error) const;
  // Adds the probable cause to an error of send() or receive().
  [[nodiscard]] Error explain_disconnect(Error error) const;
  // Sends a request and returns the response body, which is valid until the next call.
  [[nodiscard]] Task<Result<ByteView>> exchange(ByteView request, Nanos time_limit);
  // Sends the pending output of tls_, if any, and then `bytes`.
  [[nodiscard]] Task<Status> send(ByteView bytes);
  [[nodiscard]] Task<Status> write_all(ByteView bytes);
  // Reads once from the socket into the inbox.
  [[nodiscard]] Task<Status> receive();
  // Passes bytes that arrived outside a response to tls_. Returns true if they contain only TLS messages that
  // keep the session open, such as session tickets.
  [[nodiscard]] bool take_tls_messages() const;

  std::string address_;
  ops::TcpClient socket_;
  std::optional<ops::NodeKey> key_;
  std::unique_ptr<client::TlsClientSession> tls_;  // set only by open_with()
  client::Inbox inbox_;
  mutable bool usable_ = false;
  client::Deadline renew_at_ = client::Deadline::max();
  // True from an open_with() without credentials until the next response.
  bool may_need_authentication_ = false;
  bool is_authenticated_ = false;
  client::RequestTracker request_tracker_;
  client::Reply<wire::ApiVersionsResponse> versions_;
  // The buffer for the outgoing request. It is left uninitialized, because most requests use little of it.
  std::unique_ptr<std::byte[]> request_ = std::make_unique_for_overwrite<std::byte[]>(kRequestBufferBytes);
  std::unique_ptr<std::byte[]> large_request_;  // set only during a request that does not fit into request_
  std::size_t request_bytes_max_ = kRequestBufferBytes;
  std::size_t last_response_bytes_ = 0;
};

}  // namespace esc::async_client
