#include "esc/client/request_tracker.h"

#include <algorithm>

namespace esc::client {

std::optional<std::int16_t> pick_version(const wire::ApiVersionsResponse& server, wire::ApiKey api,
                                         std::int16_t newest) {
  const wire::ApiInfo& ours = wire::api_info(api);
  if (api >= wire::ApiKey::node_status) return ours.max;
  for (const auto& theirs : server.api_keys) {
    if (theirs.api_key != static_cast<std::int16_t>(api)) continue;
    const std::int16_t version = std::min({ours.max, theirs.max_version, newest});
    if (version >= std::max(ours.min, theirs.min_version)) return version;
  }
  return std::nullopt;
}

wire::Decoded<ByteView> RequestTracker::take(ByteView message) {
  if (pending_.empty())
    return std::unexpected(wire::DecodeError{Errc::out_of_order, "no request is in flight", 0});
  const PendingRequest pending_request = pending_.front();
  pending_.pop_front();
  const auto response = wire::parse_response(message, pending_request.api, pending_request.version);
  if (!response) return std::unexpected(response.error());
  if (response->correlation_id != pending_request.number)
    return std::unexpected(
        wire::DecodeError{Errc::out_of_order, "the correlation id does not match the request", 0});
  return response->body;
}

}  // namespace esc::client
