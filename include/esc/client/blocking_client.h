// One connection, one request at a time, one deadline for everything: for programs that have time to wait.
//
// Threading: single owner. Memory: ordinary heap.
// A failure ends the connection, since half a message may be on its way: later calls fail as well.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "esc/base/result.h"
#include "esc/client/access.h"
#include "esc/client/reply.h"
#include "esc/client/request_tracker.h"
#include "esc/client/socket.h"

namespace esc::client {

// The program on whose behalf a client speaks.
struct ClientProgram {
  std::string_view client_id;
  std::string (*explain)(const ClientError&);  // becomes the message of the Error
  std::uint32_t message_bytes_max = kMessageBytesMax;
  const Access* access = nullptr;  // outlives the clients; null: neither TLS nor a login
};

class BlockingClient {
 public:
  // `address` as of Socket. The server has until `deadline` to tell its versions, and to let the speaker in.
  [[nodiscard]] static Result<BlockingClient> connect(const std::string& address,
                                                      const ClientProgram& speaker, Deadline connected_by,
                                                      Deadline deadline);

  // Sends the request at the highest version both sides speak, `newest` at most, and waits for the answer.
  template <class Response, class Request>
  [[nodiscard]] Result<Reply<Response>> call(const Request& request, std::int16_t newest = INT16_MAX) {
    const auto version = pick_version(versions_.message, Request::kApi, newest);
    if (!version) return failure(Request::kApi, ClientError::Kind::no_version, Errc::unsupported);
    return call_at<Response>(request, *version);
  }
  // At a version that both are known to speak.
  template <class Response, class Request>
  [[nodiscard]] Result<Reply<Response>> call_at(const Request& request, std::int16_t version) {
    static_assert(Request::kApi == Response::kApi);
    if (Status status = reauthenticate_if_due(); !status) return std::unexpected(std::move(status.error()));
    const ByteSpan buffer(request_.get(), kRequestBytesMax);
    const auto body = exchange(Request::kApi, dialogue_.ask(buffer, request, version));
    if (!body) return std::unexpected(body.error());
    Reply<Response> reply(*body, version);
    if (!reply) return unreadable(Request::kApi, reply.error);
    return reply;
  }
  // False when the server does not offer the API at a version we speak. Always true for escd's own APIs,
  // which ApiVersions does not list.
  [[nodiscard]] bool offers(wire::ApiKey api) const {
    return pick_version(versions_.message, api, wire::api_info(api).max).has_value();
  }
  [[nodiscard]] const std::string& address() const { return address_; }
  // For a connection that lives longer than one command's patience.
  void set_deadline(Deadline deadline) { deadline_ = deadline; }
  // The connection itself, for who writes requests and reads answers without waiting. Null after a failure.
  [[nodiscard]] Socket* socket() const { return socket_.get(); }
  // A SASL session that expires is renewed on the same connection (KIP-368). call() does that by itself. A
  // user of socket() does it when no request is in flight.
  [[nodiscard]] bool reauthentication_due() const {
    return reauthenticate_at_ != Deadline::max() && Deadline::clock::now() >= reauthenticate_at_;
  }
  [[nodiscard]] Status reauthenticate_if_due();

 private:
  static constexpr std::size_t kRequestBytesMax = kMiB;

  BlockingClient(std::unique_ptr<Socket> socket, const std::string& address, const ClientProgram& speaker,
                 Deadline deadline)
      : socket_(std::move(socket)),
        address_(address),
        speaker_(speaker),
        deadline_(deadline),
        dialogue_(speaker.client_id) {}
  [[nodiscard]] Status log_in(const SaslCredentials& login);
  [[nodiscard]] Status present_token(TokenSource& tokens, std::string_view message);
  // One step of it: what the server answers.
  [[nodiscard]] Result<std::string> present(std::string_view token);
  [[nodiscard]] Result<ByteView> exchange(wire::ApiKey api, ByteView request);
  [[nodiscard]] std::unexpected<Error> explain_close(wire::ApiKey api, const Socket& socket,
                                                     ClientError::Kind kind, int error) const;
  [[nodiscard]] bool requires_authentication() const;
  [[nodiscard]] std::unexpected<Error> failure(wire::ApiKey api, ClientError::Kind kind, Errc code,
                                               std::string cause = {}, std::size_t position = 0) const;
  [[nodiscard]] std::unexpected<Error> unreadable(wire::ApiKey api, const wire::DecodeError& error) const;

  std::unique_ptr<Socket> socket_;  // null after a failure
  std::string address_;
  ClientProgram speaker_;
  Deadline deadline_;
  Deadline reauthenticate_at_ = Deadline::max();
  std::chrono::milliseconds session_lifetime_{};  // zero: unlimited
  bool may_need_authentication_ = false;  // no credentials were sent, and only ApiVersions has had a response
  RequestTracker dialogue_;
  Reply<wire::ApiVersionsResponse> versions_;
  // A request while it is written and sent. Not cleared: most are short.
  std::unique_ptr<std::byte[]> request_ = std::make_unique_for_overwrite<std::byte[]>(kRequestBytesMax);
};

}  // namespace esc::client
