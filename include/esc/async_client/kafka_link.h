// One connection to one broker, one request at a time: the `client` module's conversation over TCP.
//
// After a failure it is of no use any more. Threading: the server's thread.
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

// As whom a connection logs in.
struct KafkaCredentials {
  std::string user;
  std::string password;
  // Whose rights count; empty: the user's own. Only nodes may act for others.
  std::string acts_for{};
  auth::Hash hash = auth::Hash::sha_256;
  auth::NodeExtensions extensions{};
};

class KafkaLink {
 public:
  // `address` is HOST:PORT or [IPV6]:PORT.
  KafkaLink(boost::asio::io_context& context, std::string address);
  KafkaLink(const KafkaLink&) = delete;
  KafkaLink& operator=(const KafkaLink&) = delete;

  // The broker rejects the TLS key, the user or the password.
  static constexpr Errc kLoginRejected = Errc::not_found;
  // The broker closed a new connection, as it does if only one side uses TLS.
  static constexpr Errc kOtherProtocol = Errc::corruption;

  // Connects, with TLS if there is a key, and requests the broker's API versions.
  [[nodiscard]] Task<Status> open(Nanos time_limit, std::optional<ops::NodeKey> key);
  // Authenticates by SCRAM. A later call replaces the principal.
  [[nodiscard]] Task<Status> log_in(Nanos time_limit, const KafkaCredentials& login);
  // False: nobody has looked at the password, as the broker is of a release without logins.
  [[nodiscard]] bool logged_in() const { return logged_in_; }

  // At the highest version both sides speak, `newest` at most.
  [[nodiscard]] Task<Status> perform(KafkaCall& call, Nanos time_limit, std::int16_t newest);
  // Does the same for a request of a known type.
  template <class Response, class Request>
  [[nodiscard]] Task<Result<client::Reply<Response>>> call(const Request& request, Nanos time_limit,
                                                           std::int16_t newest = INT16_MAX) {
    TypedKafkaCall<Request, Response> typed(request);
    Status status = co_await perform(typed, time_limit, newest);
    if (!status) co_return std::unexpected(std::move(status.error()));
    co_return std::move(typed.reply);
  }

  [[nodiscard]] const std::string& address() const { return address_; }
  // Empty on a plaintext connection.
  [[nodiscard]] std::optional<ops::NodeKey> key() const { return key_; }
  // Nothing has failed, and the other side has not ended it meanwhile.
  [[nodiscard]] bool usable() const;

 private:
  static constexpr std::size_t kRequestBytesMax = 4 * kMiB;

  [[nodiscard]] Task<Status> connect(Nanos time_limit);
  [[nodiscard]] Task<Status> start_tls(ops::NodeKey key, Nanos time_limit);
  [[nodiscard]] Task<Status> learn_versions(Nanos time_limit);
  // One word of a login, and the broker's.
  [[nodiscard]] Task<Result<std::string>> say(std::string word, Nanos time_limit);
  // The body of the answer, valid until the next call.
  [[nodiscard]] Task<Result<ByteView>> exchange(ByteView request, Nanos time_limit);

  std::string address_;
  ops::TcpClient socket_;
  std::optional<ops::NodeKey> key_;
  client::Inbox inbox_;
  bool usable_ = false;
  bool logged_in_ = false;
  client::RequestTracker dialogue_;
  client::Reply<wire::ApiVersionsResponse> versions_;
  // A request while it is written and sent. Not cleared: most are short.
  std::unique_ptr<std::byte[]> request_ = std::make_unique_for_overwrite<std::byte[]>(kRequestBytesMax);
};

}  // namespace esc::async_client
