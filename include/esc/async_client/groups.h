// Lists and describes consumer groups, and reads and commits their offsets. Both the classic protocol and the
// consumer protocol (KIP-848) are supported.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "esc/async_client/api_error.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/read.h"
#include "esc/client/assignment.h"
#include "esc/wire/api/group_lag.h"

namespace esc::async_client {

struct ListedGroup {
  std::string id;
  std::string state;  // for example "Stable"
  std::string protocol_type;
  std::string kind;  // the group protocol, "classic" or "consumer"
  std::int32_t coordinator = -1;
};
// Returns the consumer groups, sorted by name. Also checks that all coordinators are available, and fails
// otherwise, because the list would be incomplete. That check needs a permission that the user of `kafka` may
// lack. It therefore uses `nodes`, a client that has the node's own identity.
[[nodiscard]] Task<Outcome<std::vector<ListedGroup>>> list_groups(Kafka& kafka, Kafka& nodes);

struct GroupMember {
  std::string id;
  std::optional<std::string> instance;
  std::string client_id;
  std::string host;
  client::Assignment assignment;
};
struct DescribedGroup {
  std::string state;
  std::string protocol_type;
  std::string kind;  // as in ListedGroup
  std::string assignor;
  std::vector<GroupMember> members;

  // Returns the member to which the partition is assigned, or null if there is none.
  [[nodiscard]] const GroupMember* owner(std::string_view topic, std::int32_t partition) const;
};
[[nodiscard]] Task<Outcome<DescribedGroup>> describe_group(Kafka& kafka, const std::string& group);
// Returns the node id of the coordinator. The consumer group need not exist.
[[nodiscard]] Task<Outcome<std::int32_t>> coordinator_of(Kafka& kafka, const std::string& group);

// Returns the lag on each partition that has a committed offset or is assigned to a member.
[[nodiscard]] Task<Outcome<client::Reply<wire::GroupLagResponse>>> lag_of(Kafka& kafka,
                                                                          const std::string& group);

[[nodiscard]] Task<Outcome<Offsets>> committed_offsets(Kafka& kafka, const std::string& group);
// The member that commits offsets. With the default values, the commit comes from outside the consumer group,
// as from an admin tool. The consumer group must then have no members.
struct Committer {
  std::string member{};
  std::int32_t epoch = -1;
};
[[nodiscard]] Task<Outcome<void>> commit_offsets(Kafka& kafka, const std::string& group,
                                                 const Offsets& offsets, const Committer& who);
// Checks that an offset reset for this topic would succeed, without changing any offset.
[[nodiscard]] Task<Outcome<void>> check_reset(Kafka& kafka, const std::string& group,
                                              const std::string& topic);

}  // namespace esc::async_client
