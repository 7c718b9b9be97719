// Consumer groups, of either kind: whose members assign the partitions, or the coordinator.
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
  std::string state;  // "Stable"
  std::string protocol_type;
  std::string kind;  // "classic" or "consumer": who assigns the partitions, a member or the coordinator
  std::int32_t coordinator = -1;
};
// All of them, by name. Trouble while some have no coordinator that answers.
// The user of `kafka` may lack the right to ask whether the list is whole: `nodes` does that.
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

  // Who has the partition; null: nobody.
  [[nodiscard]] const GroupMember* owner(std::string_view topic, std::int32_t partition) const;
};
[[nodiscard]] Task<Outcome<DescribedGroup>> describe_group(Kafka& kafka, const std::string& group);
// The node that coordinates it, or would.
[[nodiscard]] Task<Outcome<std::int32_t>> coordinator_of(Kafka& kafka, const std::string& group);

// The lag on each partition that has a committed offset or is assigned to a member.
[[nodiscard]] Task<Outcome<client::Reply<wire::GroupLagResponse>>> lag_of(Kafka& kafka,
                                                                          const std::string& group);

[[nodiscard]] Task<Outcome<Offsets>> committed_offsets(Kafka& kafka, const std::string& group);
// As a member, or, without members, as who administers the group.
struct Committer {
  std::string member{};
  std::int32_t epoch = -1;
};
[[nodiscard]] Task<Outcome<void>> commit_offsets(Kafka& kafka, const std::string& group,
                                                 const Offsets& offsets, const Committer& who);
// Fails where the commit of an administrator for this topic would. Changes nothing.
[[nodiscard]] Task<Outcome<void>> check_reset(Kafka& kafka, const std::string& group,
                                              const std::string& topic);

}  // namespace esc::async_client
