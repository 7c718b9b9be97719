// A JoinGroup request with the context that the coordinator needs to process it.
#pragma once

#include <string>
#include <vector>

#include "esc/coord/options.h"
#include "esc/coord/requests.h"
#include "esc/wire/api/join_group.h"

namespace esc::coord {

inline constexpr std::size_t kGroupIdBytesMax = 1024;
inline constexpr std::size_t kProtocolsMax = 64;  // per member; matching them takes quadratic time

struct Joining {
  Token token = 0;
  const wire::JoinGroupRequest& request;
  const JoinContext& context;

  [[nodiscard]] std::int32_t rebalance_timeout_ms() const {
    return request.rebalance_timeout_ms < 0 ? request.session_timeout_ms : request.rebalance_timeout_ms;
  }
  [[nodiscard]] std::string new_member_id() const {
    return std::string(request.group_instance_id.value_or(context.client_id)) + "-" +
           std::string(context.unique);
  }
};

// Validates the request fields that do not depend on the state of the group.
inline wire::ErrorCode check_join_fields(const Options& options, const wire::JoinGroupRequest& request) {
  if (request.session_timeout_ms < options.session_timeout_ms_min ||
      request.session_timeout_ms > options.session_timeout_ms_max)
    return wire::ErrorCode::invalid_session_timeout;
  if (request.group_instance_id && request.group_instance_id->empty())
    return wire::ErrorCode::invalid_request;
  return wire::ErrorCode::none;
}

inline std::vector<Protocol> to_protocols(const wire::JoinGroupRequest& request) {
  std::vector<Protocol> protocols;
  for (const auto& each : request.protocols) {
    protocols.push_back({std::string(each.name), {each.metadata.begin(), each.metadata.end()}});
  }
  return protocols;
}

inline std::uint64_t request_bytes(const wire::JoinGroupRequest& request) {
  std::uint64_t bytes = request.protocol_type.size() + request.group_instance_id.value_or("").size();
  for (const auto& each : request.protocols) bytes += each.name.size() + each.metadata.size();
  return bytes;
}

}  // namespace esc::coord
