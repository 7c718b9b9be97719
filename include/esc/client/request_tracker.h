// The requests that are out on one connection: writes them, numbers them, and tells which one an answer is
// for. Servers answer in the order of the requests. Pure. Threading: single owner.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "esc/base/bytes.h"
#include "esc/wire/api/api_versions.h"
#include "esc/wire/message.h"

namespace esc::client {

// The highest version that both sides speak, `newest` at most; nothing when there is none. Servers do not
// tell about the APIs that are this project's own: those are taken for known.
[[nodiscard]] std::optional<std::int16_t> pick_version(const wire::ApiVersionsResponse& server,
                                                       wire::ApiKey api, std::int16_t newest);

class RequestTracker {
 public:
  // `client_id` outlives this.
  explicit RequestTracker(std::string_view client_id) : client_id_(client_id) {}

  // The whole message, written into `buffer`. Empty when it does not fit; then nothing was asked.
  template <class Request>
  [[nodiscard]] ByteView ask(ByteSpan buffer, const Request& request, std::int16_t version) {
    wire::Writer writer(buffer);
    wire::encode_request(writer, request, version, number_ + 1, client_id_);
    if (writer.overflowed()) return {};
    pending_.push_back({Request::kApi, version, ++number_});
    return writer.written();
  }
  // The body of the answer to the oldest request, which is done with. Errc::out_of_order: the message answers
  // another one, or nobody. After an error the connection is of no use any more.
  [[nodiscard]] wire::Decoded<ByteView> take(ByteView message);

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
