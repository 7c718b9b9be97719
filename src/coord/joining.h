// A JoinGroup request with the context that the coordinator needs to process it.
#pragma once

#include <string>
#include <vector>

#include "esc/coord/coordinator.h"

namespace esc::coord {

inline constexpr std::size_t kGroupIdBytesMax = 1024;

struct Coordinator::Joining {
  Token token = 0;
  const wire::JoinGroupRequest& request;
  const JoinContext& context;
  Nanos now = 0;

  [[nodiscard]] std::int32_t rebalance_timeout_ms() const {
    return request.rebalance_timeout_ms < 0 ? request.session_timeout_ms : request.rebalance_timeout_ms;
  }
};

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
