// Tracks the requests in flight on one connection. It encodes requests, assigns correlation ids, and checks
// that responses arrive in request order. It does no I/O. Threading: single owner.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "esc/base/bytes.h"
#include "esc/wire/api/api_versions.h"
#include "esc/wire/message.h"

namespace esc::client {

// Returns the highest version up to `newest` that both sides support, or nullopt if there is none.
// ApiVersions does not list escd's own APIs, so they are assumed to be supported.
[[nodiscard]] std::optional<std::int16_t> pick_version(const wire::ApiVersionsResponse& server,
                                                       wire::ApiKey api, std::int16_t newest);

class RequestTracker {
 public:
  // `client_id` must outlive the tracker.
  explicit RequestTracker(std::string_view client_id) : client_id_(client_id) {}

  // Encodes the request into `buffer`, marks it as in flight, and returns the bytes to send. If the request
  // does not fit, returns an empty view and changes no state.
  template <class Request>
  [[nodiscard]] ByteView ask(ByteSpan buffer, const Request& request, std::int16_t version) {
    wire::Writer writer(buffer);
    wire::encode_request(writer, request, version, number_ + 1, client_id_);
    if (writer.overflowed()) return {};
    pending_.push_back({Request::kApi, version, ++number_});
    return writer.written();
  }
  // Completes the oldest request and returns the body of its response. Fails with Errc::out_of_order if the
  // correlation id differs or no request is in flight. After an error, the caller must close the connection.
  [[nodiscard]] wire::Decoded<ByteView> take(ByteView message);
  // Returns true if no request is in flight.
  [[nodiscard]] bool idle() const { return pending_.empty(); }
  // Returns the API version of the oldest request in flight, or 0 if there is none.
  [[nodiscard]] std::int16_t oldest_version() const {
    return idle() ? std::int16_t{0} : pending_.front().version;
  }

 private:
  struct PendingRequest {
    wire::ApiKey api{};
    std::int16_t version = 0;
    std::int32_t number = 0;
  };
  std::string_view client_id_;
  std::int32_t number_ = 0;
  std::deque<PendingRequest> pending_;
};

}  // namespace esc::client
