// A TCP connection to one broker that carries one Kafka request at a time. The `client` module encodes and
// decodes the messages.
//
// The connection cannot be used after a failure. Threading: the HTTP server's thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "esc/async_client/kafka_call.h"
#include "esc/async_client/names.h"
#include "esc/auth/credential.h"
#include "esc/auth/scram.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/client/inbox.h"
#include "esc/client/reply.h"
#include "esc/client/request_tracker.h"
#include "esc/ops/tcp_client.h"

namespace esc::async_client {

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

  // The error code that is returned if the broker rejects the TLS key, the user or the password.
  static constexpr Errc kLoginRejected = Errc::not_found;
  // The error code that is returned if the broker closes a new connection. This happens when one side uses
  // TLS and the other does not.
  static constexpr Errc kOtherProtocol = Errc::corruption;

  // Connects, with TLS if there is a key, and requests the broker's API versions.
  [[nodiscard]] Task<Status> open(Nanos time_limit, std::optional<ops::NodeKey> key);
  // Authenticates by SCRAM. A later call replaces the principal.
  [[nodiscard]] Task<Status> authenticate_sasl(Nanos time_limit, const KafkaCredentials& login);
  // Returns true if the broker has verified the password. If the broker runs a release without SASL support,
  // authenticate_sasl() succeeds but this function still returns false.
  [[nodiscard]] bool is_authenticated() const { return is_authenticated_; }

  // Sends the request and decodes the response. Uses the highest common API version, up to `newest`.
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
  // Returns the TLS pre-shared key, or nullopt on a plaintext connection.
  [[nodiscard]] std::optional<ops::NodeKey> key() const { return key_; }
  // Returns true if no operation has failed and the broker has not closed the connection.
  [[nodiscard]] bool usable() const;

 private:
  static constexpr std::size_t kRequestBytesMax = 4 * kMiB;

  [[nodiscard]] Task<Status> connect(Nanos time_limit);
  [[nodiscard]] Task<Status> start_tls(ops::NodeKey key, Nanos time_limit);
  [[nodiscard]] Task<Status> fetch_api_versions(Nanos time_limit);
  // Sends one SASL message and returns the broker's reply.
  [[nodiscard]] Task<Result<std::string>> say(std::string word, Nanos time_limit);
  // Sends a request and returns the response body, which is valid until the next call.
  [[nodiscard]] Task<Result<ByteView>> exchange(ByteView request, Nanos time_limit);

  std::string address_;
  ops::TcpClient socket_;
  std::optional<ops::NodeKey> key_;
  client::Inbox inbox_;
  bool usable_ = false;
  bool is_authenticated_ = false;
  client::RequestTracker request_tracker_;
  client::Reply<wire::ApiVersionsResponse> versions_;
  // The buffer for the outgoing request. It is left uninitialized, because most requests use little of it.
  std::unique_ptr<std::byte[]> request_ = std::make_unique_for_overwrite<std::byte[]>(kRequestBytesMax);
};

}  // namespace esc::async_client
