// A blocking Kafka client for command-line tools. It has one connection, and all calls share one deadline.
//
// A failed exchange closes the connection, because a message may be partly transferred. All later calls then
// fail too.
//
// Threading: single owner. Memory: ordinary heap.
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

// The settings that a program supplies to its clients.
struct ClientProgram {
  std::string_view client_id;
  std::string (*explain)(const ClientError&);  // formats the message of an Error
  std::uint32_t message_bytes_max = kMessageBytesMax;
  const Access* access = nullptr;  // must outlive the clients; null disables TLS and SASL
  std::size_t request_bytes_max = kMiB;
};

class BlockingClient {
 public:
  // Connects to `address` (see Socket::open). The connection must be established by `connected_by`. The
  // ApiVersions exchange and SASL authentication must finish by `deadline`.
  [[nodiscard]] static Result<BlockingClient> connect(const std::string& address,
                                                      const ClientProgram& speaker, Deadline connected_by,
                                                      Deadline deadline);

  // Sends the request and waits for the response. Uses the highest version up to `newest` that both sides
  // support.
  template <class Response, class Request>
  [[nodiscard]] Result<Reply<Response>> call(const Request& request, std::int16_t newest = INT16_MAX) {
    const auto version = pick_version(versions_.message, Request::kApi, newest);
    if (!version) return failure(Request::kApi, ClientError::Kind::no_version, Errc::unsupported);
    return call_at<Response>(request, *version);
  }
  // Works like call(), but uses `version`, which both sides must support.
  template <class Response, class Request>
  [[nodiscard]] Result<Reply<Response>> call_at(const Request& request, std::int16_t version) {
    static_assert(Request::kApi == Response::kApi);
    if (Status status = send_at(request, version); !status) return std::unexpected(std::move(status.error()));
    return receive<Response>();
  }
  // send() and receive() are the two halves of call(). They let a caller wait for several connections at
  // once, or pipeline requests. Responses must be received in the order of their requests.
  template <class Request>
  [[nodiscard]] Status send(const Request& request, std::int16_t newest = INT16_MAX) {
    const auto version = pick_version(versions_.message, Request::kApi, newest);
    if (!version) return failure(Request::kApi, ClientError::Kind::no_version, Errc::unsupported);
    return send_at(request, *version);
  }
  template <class Response>
  [[nodiscard]] Result<Reply<Response>> receive() {
    const std::int16_t version = request_tracker_.oldest_version();
    const auto body = transfer(Response::kApi, Until::response);
    if (!body) return std::unexpected(body.error());
    Reply<Response> reply(*body, version);
    if (!reply) return unreadable(Response::kApi, reply.error);
    return reply;
  }
  // Returns whether both sides support a common version of the API. Always returns true for escd's own APIs,
  // which ApiVersions does not list.
  [[nodiscard]] bool offers(wire::ApiKey api) const {
    return pick_version(versions_.message, api, wire::api_info(api).max).has_value();
  }
  [[nodiscard]] const std::string& address() const { return address_; }
  // Replaces the deadline, so that the connection can be used for longer than the original timeout.
  void set_deadline(Deadline deadline) { deadline_ = deadline; }
  // Returns the socket for non-blocking use, or null after a failure.
  [[nodiscard]] Socket* socket() const { return socket_.get(); }
  // Returns true if the SASL session needs re-authentication (KIP-368). call() handles this automatically.
  // Code that uses socket() must call reauthenticate_if_due() while no request is in flight.
  [[nodiscard]] bool reauthentication_due() const {
    return reauthenticate_at_ != Deadline::max() && Deadline::clock::now() >= reauthenticate_at_;
  }
  [[nodiscard]] Status reauthenticate_if_due();

 private:
  enum class Until : std::uint8_t { sent, response };

  BlockingClient(std::unique_ptr<Socket> socket, const std::string& address, const ClientProgram& speaker,
                 Deadline deadline)
      : socket_(std::move(socket)),
        address_(address),
        client_program_(speaker),
        deadline_(deadline),
        request_tracker_(speaker.client_id) {}
  [[nodiscard]] Status authenticate_sasl(const SaslCredentials& login);
  template <class Request>
  [[nodiscard]] Status send_at(const Request& request, std::int16_t version) {
    if (request_tracker_.idle()) {
      if (Status status = reauthenticate_if_due(); !status) return status;
    }
    ByteView encoded;
    do {
      encoded = request_tracker_.ask({request_.get(), request_bytes_}, request, version);
    } while (encoded.empty() && grow_request_buffer());
    return send_encoded(Request::kApi, encoded);
  }
  // Returns false if the buffer has reached ClientProgram::request_bytes_max.
  [[nodiscard]] bool grow_request_buffer();
  [[nodiscard]] Status send_encoded(wire::ApiKey api, ByteView request);
  // Writes and reads the socket. With Until::response, returns the body of the next response.
  [[nodiscard]] Result<ByteView> transfer(wire::ApiKey api, Until until);
  [[nodiscard]] std::unexpected<Error> explain_close(wire::ApiKey api, const Socket& socket,
                                                     ClientError::Kind kind, int error) const;
  [[nodiscard]] bool requires_authentication() const;
  [[nodiscard]] std::unexpected<Error> failure(wire::ApiKey api, ClientError::Kind kind, Errc code,
                                               std::string cause = {}, std::size_t position = 0) const;
  [[nodiscard]] std::unexpected<Error> unreadable(wire::ApiKey api, const wire::DecodeError& error) const;

  std::unique_ptr<Socket> socket_;  // null after a failure
  std::string address_;
  ClientProgram client_program_;
  Deadline deadline_;
  Deadline reauthenticate_at_ = Deadline::max();
  std::chrono::milliseconds session_lifetime_{};  // zero if the session does not expire
  // True while the client has sent no credentials and the server has responded only to ApiVersions. A
  // disconnect in this state may mean that the server requires authentication.
  bool may_need_authentication_ = false;
  RequestTracker request_tracker_;
  Reply<wire::ApiVersionsResponse> versions_;
  std::size_t request_bytes_ = kMiB;
  // The buffer for the current request. It is left uninitialized, because most requests use little of it.
  std::unique_ptr<std::byte[]> request_ = std::make_unique_for_overwrite<std::byte[]>(request_bytes_);
};

}  // namespace esc::client
