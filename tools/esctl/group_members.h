// Describes a consumer group and its members, for both the classic protocol and the consumer protocol
// (KIP-848).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/client/assignment.h"
#include "json.h"
#include "session.h"

namespace esc::esctl {

using client::Assignment;

struct DescribedMember {
  std::string id;
  std::optional<std::string> instance;
  std::string client_id;
  std::string host;
  Assignment assignment;
};

struct DescribedGroup {
  std::string state;
  std::string protocol_type;
  std::string protocol;  // the partition assignor
  std::string coordinator;
  std::vector<DescribedMember> members;
};

[[nodiscard]] Result<DescribedGroup> describe_group(Session& session, std::string_view group);
// Makes one attempt on a connection to the coordinator, and returns the error code of the response.
[[nodiscard]] Result<wire::ErrorCode> describe_at_coordinator(Client& client, std::string_view name,
                                                              DescribedGroup& group);
[[nodiscard]] Json members_json(const DescribedGroup& group);

}  // namespace esc::esctl
