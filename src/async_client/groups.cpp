#include "esc/async_client/groups.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "esc/wire/api/consumer_group_describe.h"
#include "esc/wire/api/describe_groups.h"
#include "esc/wire/api/find_coordinator.h"
#include "esc/wire/api/list_groups.h"
#include "esc/wire/api/node_status.h"
#include "esc/wire/api/offset_commit.h"
#include "esc/wire/api/offset_fetch.h"

namespace esc::async_client {

namespace {

using wire::ErrorCode;

// The highest versions that identify topics by name instead of by id.
constexpr std::int16_t kCommitByName = 9;
constexpr std::int16_t kOffsetsByName = 9;

constexpr Nanos kListTimeout = 5 * kSecond;  // allows for an election
constexpr Nanos kListResponseWithin = 2 * kSecond;
constexpr Nanos kListPause = 100 * kMillisecond;

template <class Member>
GroupMember member_of(const Member& member, const wire::NullableString& instance) {
  GroupMember described{.id = std::string(member.member_id),
                        .instance = {},
                        .client_id = std::string(member.client_id),
                        .host = std::string(member.client_host),
                        .assignment = {}};
  if (instance) described.instance = std::string(*instance);
  return described;
}

Task<Outcome<DescribedGroup>> describe_classic(Kafka& kafka, const std::string& group) {
  const wire::String name = group;
  const wire::DescribeGroupsRequest request{.groups = {&name, 1}};
  const auto code_of = [](const wire::DescribeGroupsResponse& response) {
    return code_of_one(response.groups);
  };
  const auto reply =
      co_await kafka.ask<wire::DescribeGroupsResponse>(Place::coordinator(group), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code != ErrorCode::none) co_return std::unexpected(error_of(code, "consumer group " + group));
  const auto& found = reply->message.groups[0];
  DescribedGroup described{.state = std::string(found.group_state),
                           .protocol_type = std::string(found.protocol_type),
                           .kind = "classic",
                           .assignor = std::string(found.protocol_data),
                           .members = {}};
  for (const auto& member : found.members) {
    described.members.push_back(member_of(member, member.group_instance_id));
    described.members.back().assignment = client::parse_assignment(member.member_assignment);
  }
  co_return std::move(described);
}

// Returns nullopt if the consumer group uses the classic protocol or does not exist.
Task<Outcome<std::optional<DescribedGroup>>> describe_consumer(Kafka& kafka, const std::string& group) {
  const wire::String name = group;
  const wire::ConsumerGroupDescribeRequest request{.group_ids = {&name, 1}};
  const auto code_of = [](const wire::ConsumerGroupDescribeResponse& response) {
    return code_of_one(response.groups);
  };
  const auto reply =
      co_await kafka.ask<wire::ConsumerGroupDescribeResponse>(Place::coordinator(group), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code == ErrorCode::group_id_not_found) co_return std::optional<DescribedGroup>();
  if (code != ErrorCode::none) co_return std::unexpected(error_of(code, "consumer group " + group));
  const auto& found = reply->message.groups[0];
  DescribedGroup described{.state = std::string(found.group_state),
                           .protocol_type = "consumer",
                           .kind = "consumer",
                           .assignor = std::string(found.assignor_name),
                           .members = {}};
  for (const auto& member : found.members) {
    described.members.push_back(member_of(member, member.instance_id));
    for (const auto& topic : member.assignment.topic_partitions)
      described.members.back().assignment[std::string(topic.topic_name)] = {topic.partitions.begin(),
                                                                            topic.partitions.end()};
  }
  co_return std::optional(std::move(described));
}

// The merged responses of the nodes. Each consumer group belongs to one Raft group, whose leader is its
// coordinator.
struct DescribedGroups {
  std::map<std::string, ListedGroup> groups;
  std::set<std::int32_t> raft_groups;
  std::set<std::int32_t> led;  // the Raft groups whose leader has returned a complete list

  [[nodiscard]] bool all() const { return !raft_groups.empty() && led.size() == raft_groups.size(); }
};

// Adds one node's consumer groups. If it does not respond, they are missing until a new leader reports them.
Task<void> ask_groups(Kafka& kafka, Kafka& nodes, std::string address, std::int32_t node,
                      DescribedGroups& told) {
  auto lease = co_await kafka.connect(address);
  if (!lease) co_return;
  const wire::ListGroupsRequest list_request;
  const auto list = co_await (*lease)->call<wire::ListGroupsResponse>(list_request, kListResponseWithin);
  if (!list || list->message.error_code != ErrorCode::none) co_return;
  auto own = co_await nodes.connect(std::move(address));
  if (!own) co_return;
  const wire::NodeStatusRequest status_request;
  const auto status = co_await (*own)->call<wire::NodeStatusResponse>(status_request, kListResponseWithin);
  if (!status) co_return;
  for (const auto& group : status->message.groups) {
    if (group.has_started()) told.raft_groups.insert(group.group_id);
    if (group.serving) told.led.insert(group.group_id);
  }
  for (const auto& group : list->message.groups) {
    std::string id(group.group_id);
    told.groups[id] = {.id = id,
                       .state = std::string(group.group_state),
                       .protocol_type = std::string(group.protocol_type),
                       .kind = std::string(group.group_type),
                       .coordinator = node};
  }
}

}  // namespace

const GroupMember* DescribedGroup::owner(std::string_view topic, std::int32_t partition) const {
  for (const GroupMember& member : members) {
    const auto found = member.assignment.find(std::string(topic));
    if (found != member.assignment.end() &&
        std::ranges::find(found->second, partition) != found->second.end())
      return &member;
  }
  return nullptr;
}

Task<Outcome<std::vector<ListedGroup>>> list_groups(Kafka& kafka, Kafka& nodes) {
  const auto time_limit = std::chrono::steady_clock::now() + std::chrono::nanoseconds(kListTimeout);
  DescribedGroups told;
  while (true) {
    const std::vector<std::string> none;
    const auto metadata = co_await kafka.metadata(&none);
    if (!metadata) co_return std::unexpected(metadata.error());
    told = {};
    for (const auto& broker : metadata->message.brokers)
      co_await ask_groups(kafka, nodes, client::address_text(broker.host, broker.port), broker.node_id, told);
    if (told.all()) break;
    if (std::chrono::steady_clock::now() >= time_limit)
      co_return reject(
          503, 50302,
          "some consumer groups have no coordinator: try again when a majority of the nodes is up");
    co_await kafka.pause(kListPause);
  }
  std::vector<ListedGroup> list;
  for (auto& [id, group] : told.groups) list.push_back(std::move(group));
  co_return std::move(list);
}

Task<Outcome<DescribedGroup>> describe_group(Kafka& kafka, const std::string& group) {
  auto consumer = co_await describe_consumer(kafka, group);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  if (*consumer) co_return std::move(**consumer);
  co_return co_await describe_classic(kafka, group);
}

Task<Outcome<std::int32_t>> coordinator_of(Kafka& kafka, const std::string& group) {
  const wire::String key = group;
  const wire::FindCoordinatorRequest request{.coordinator_keys = {&key, 1}};
  const auto code_of = [](const wire::FindCoordinatorResponse& response) {
    return code_of_one(response.coordinators);
  };
  const auto reply = co_await kafka.ask<wire::FindCoordinatorResponse>(Place::any_node(), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code != ErrorCode::none) co_return std::unexpected(error_of(code, "consumer group " + group));
  co_return reply->message.coordinators[0].node_id;
}

Task<Outcome<client::Reply<wire::GroupLagResponse>>> lag_of(Kafka& kafka, const std::string& group) {
  const wire::GroupLagRequest request{.group_id = group};
  const auto code_of = [](const wire::GroupLagResponse& response) { return response.error_code; };
  auto reply = co_await kafka.ask<wire::GroupLagResponse>(Place::coordinator(group), request, code_of);
  if (!reply) co_return std::unexpected(std::move(reply.error()));
  const ErrorCode code = reply->message.error_code;
  if (code != ErrorCode::none) co_return std::unexpected(error_of(code, "consumer group " + group));
  co_return std::move(*reply);
}

Task<Outcome<Offsets>> committed_offsets(Kafka& kafka, const std::string& group) {
  const wire::OffsetFetchRequest::Group wanted{.group_id = group};
  wire::OffsetFetchRequest request;
  request.group_id = group;
  request.groups = {&wanted, 1};
  const auto code_of = [](const wire::OffsetFetchResponse& response) { return code_of_one(response.groups); };
  const auto reply = co_await kafka.ask<wire::OffsetFetchResponse>(Place::coordinator(group), request,
                                                                   code_of, kOffsetsByName);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code != ErrorCode::none) co_return std::unexpected(error_of(code, "consumer group " + group));
  Offsets offsets;
  for (const auto& topic : reply->message.groups[0].topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.committed_offset >= 0)
        offsets[{std::string(topic.name), partition.partition_index}] = partition.committed_offset;
    }
  }
  co_return std::move(offsets);
}

namespace {

constexpr std::string_view kGroupHasMembers =
    "it has active members. Stop them, or wait until their sessions time out";

// The error code `expected` counts as success for a partition.
Task<Outcome<void>> send_commit(Kafka& kafka, const std::string& group, const Offsets& offsets,
                                const Committer& who, ErrorCode expected) {
  std::map<std::string, std::vector<wire::OffsetCommitRequest::Partition>> by_topic;
  for (const auto& [spot, offset] : offsets)
    by_topic[spot.topic].push_back({.partition_index = spot.partition, .committed_offset = offset});
  std::vector<wire::OffsetCommitRequest::Topic> topics;
  for (const auto& [topic, partitions] : by_topic)
    topics.push_back({.name = topic, .partitions = partitions});
  wire::OffsetCommitRequest request;
  request.group_id = group;
  request.member_id = who.member;
  request.generation_id_or_member_epoch = who.epoch;
  request.topics = topics;
  const auto code_of = [expected](const wire::OffsetCommitResponse& response) {
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != expected) return partition.error_code;
      }
    }
    return ErrorCode::none;
  };
  const auto reply = co_await kafka.ask<wire::OffsetCommitResponse>(Place::coordinator(group), request,
                                                                    code_of, kCommitByName);
  if (!reply) co_return std::unexpected(reply.error());
  const ErrorCode code = code_of(reply->message);
  if (code == ErrorCode::none) co_return Outcome<void>();
  const bool busy = code == ErrorCode::unknown_member_id || code == ErrorCode::non_empty_group;
  co_return std::unexpected(error_of(busy && who.member.empty() ? ErrorCode::non_empty_group : code,
                                     "consumer group " + group,
                                     busy && who.member.empty() ? std::string(kGroupHasMembers) : ""));
}

}  // namespace

Task<Outcome<void>> commit_offsets(Kafka& kafka, const std::string& group, const Offsets& offsets,
                                   const Committer& who) {
  return send_commit(kafka, group, offsets, who, ErrorCode::none);
}

// The broker authorizes a commit before it looks for the partition, so a commit for partition -1 tests the
// ACLs.
Task<Outcome<void>> check_reset(Kafka& kafka, const std::string& group, const std::string& topic) {
  Offsets nowhere;
  nowhere[PartitionRef{topic, -1}] = 0;
  const Committer administrator;
  const auto allowed =
      co_await send_commit(kafka, group, nowhere, administrator, ErrorCode::unknown_topic_or_partition);
  if (!allowed) co_return allowed;
  const auto lag = co_await lag_of(kafka, group);
  if (!lag && lag.error().status != 404) co_return std::unexpected(lag.error());
  if (!lag || lag->message.group_state == "Empty") co_return Outcome<void>();
  co_return std::unexpected(
      error_of(ErrorCode::non_empty_group, "consumer group " + group, std::string(kGroupHasMembers)));
}

}  // namespace esc::async_client
