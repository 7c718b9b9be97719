#include "group_membership.h"

#include <fmt/format.h>

#include <utility>

#include "esc/base/random_bytes.h"
#include "esc/wire/api/offset_fetch.h"
#include "group_client.h"

namespace esc::esctl {

namespace {

using wire::ErrorCode;
using MemberHeartbeat = wire::ConsumerGroupHeartbeatRequest;

constexpr std::int32_t kLeavingEpoch = -1;
constexpr std::int32_t kRebalanceTimeoutMs = 60'000;
constexpr std::int16_t kOffsetFetchOfOneGroup = 7;

Result<Reply<wire::ConsumerGroupHeartbeatResponse>> send_heartbeat(Session& session,
                                                                   const MemberHeartbeat& request) {
  Reply<wire::ConsumerGroupHeartbeatResponse> response;
  session.renew();
  const auto code = ask_coordinator(session, request.group_id, [&](Client& client) -> Result<ErrorCode> {
    if (!client.offers(MemberHeartbeat::kApi)) return ErrorCode::unsupported_version;
    auto reply = client.call<wire::ConsumerGroupHeartbeatResponse>(request);
    if (!reply) return std::unexpected(reply.error());
    response = std::move(*reply);
    return response->error_code;
  });
  if (!code) return std::unexpected(code.error());
  if (*code == ErrorCode::unsupported_version)
    return fail(Errc::unsupported,
                "--group needs a server with the consumer protocol of KIP-848 (ConsumerGroupHeartbeat)");
  return response;
}

bool is_fencing(ErrorCode code) {
  return code == ErrorCode::unknown_member_id || code == ErrorCode::fenced_member_epoch ||
         code == ErrorCode::illegal_generation;
}

}  // namespace

GroupMembership::GroupMembership(Session& session, std::string group, std::vector<std::string> topics)
    : session_(session),
      group_(std::move(group)),
      topics_(std::move(topics)),
      id_("esctl-" + in_hex(random_bytes(8))) {}

Status GroupMembership::heartbeat_if_due() {
  return fenced_ || Deadline::clock::now() < heartbeat_due_ ? Status() : heartbeat();
}

// Each request has all fields, so each response has the assignment, and a lost response does no harm.
Status GroupMembership::heartbeat() {
  ByTopic<std::int32_t> indexes;
  for (const TopicPartition& partition : owned_) indexes[partition.topic].push_back(partition.index);
  std::vector<MemberHeartbeat::TopicPartitions> reported;
  for (const auto& [topic, of_topic] : indexes) reported.push_back({topic_ids_.at(topic), of_topic});
  const std::vector<wire::String> names(topics_.begin(), topics_.end());
  const auto reply = send_heartbeat(session_, {.group_id = group_,
                                               .member_id = id_,
                                               .member_epoch = epoch_,
                                               .rebalance_timeout_ms = kRebalanceTimeoutMs,
                                               .subscribed_topic_names = names,
                                               .topic_partitions = reported});
  if (!reply) return std::unexpected(reply.error());
  const auto& response = reply->message;
  if (is_fencing(response.error_code) && epoch_ != 0) {
    fence();
    return {};
  }
  if (response.error_code != ErrorCode::none)
    return std::unexpected(server_error("cannot join consumer group " + group_, response.error_code,
                                        shown(response.error_message.value_or(""))));
  epoch_ = response.member_epoch;
  if (response.assignment) {
    if (Status status = take_assignment(*response.assignment); !status) return status;
  }
  heartbeat_due_ = Deadline::clock::now() + std::chrono::milliseconds(response.heartbeat_interval_ms);
  return {};
}

Status GroupMembership::take_assignment(const wire::HeartbeatAssignment& assignment) {
  if (topic_ids_.empty()) {
    const auto metadata = session_.metadata(topics_);
    if (!metadata) return std::unexpected(metadata.error());
    for (const auto& topic : metadata->message.topics)
      topic_ids_.emplace(topic.name.value_or(""), topic.topic_id);
  }
  std::map<wire::Uuid, std::string> names;
  for (const auto& [name, id] : topic_ids_) names[id] = name;
  assigned_.clear();
  for (const auto& topic : assignment.topic_partitions) {
    if (!names.contains(topic.topic_id))
      return fail(Errc::not_found, "a topic was deleted and created again. Run the command again to read it");
    for (const std::int32_t index : topic.partitions) assigned_.insert({names[topic.topic_id], index});
  }
  return {};
}

void GroupMembership::fence() {
  fmt::print(stderr,
             "esctl: the membership in consumer group {} has expired. Records after the last commit will be "
             "read again\n",
             shown(group_));
  fenced_ = true;
  epoch_ = 0;
  assigned_.clear();
  owned_.clear();
}

void GroupMembership::accept_assignment() {
  fenced_ = false;
  owned_ = assigned_;
  uncommitted_.clear();
  heartbeat_due_ = {};  // other members wait for the revoked partitions
}

Result<bool> GroupMembership::is_stable() {
  if (epoch_ == 0 || assignment_changed()) return false;
  session_.renew();
  const auto lag = fetch_lag(session_, group_);
  if (!lag) return std::unexpected(lag.error());
  return lag->message.group_state == "Stable";
}

Result<PartitionOffsets> GroupMembership::committed(const PartitionSet& partitions) {
  ByTopic<std::int32_t> indexes;
  for (const TopicPartition& partition : partitions) indexes[partition.topic].push_back(partition.index);
  std::vector<wire::OffsetFetchRequest::Topic> topics;
  for (const auto& [topic, of_topic] : indexes) topics.push_back({topic, of_topic});
  const wire::OffsetFetchRequest request{.group_id = group_, .topics = topics, .require_stable = true};
  PartitionOffsets offsets;
  session_.renew();
  const auto code = ask_coordinator(session_, group_, [&](Client& client) -> Result<ErrorCode> {
    const auto reply = client.call<wire::OffsetFetchResponse>(request, kOffsetFetchOfOneGroup);
    if (!reply) return std::unexpected(reply.error());
    if (reply->message.error_code != ErrorCode::none) return reply->message.error_code;
    for (const auto& topic : reply->message.topics) {
      for (const auto& each : topic.partitions) {
        if (each.committed_offset >= 0)
          offsets[{std::string(topic.name), each.partition_index}] = each.committed_offset;
      }
    }
    return first_partition_error(reply->message);
  });
  if (Status status = group_status("cannot fetch the offsets of consumer group " + group_, code); !status)
    return std::unexpected(status.error());
  return offsets;
}

Status GroupMembership::commit(const PartitionOffsets& offsets) {
  for (const auto& [partition, offset] : offsets) uncommitted_[partition] = offset;
  const auto send = [this] {
    std::erase_if(uncommitted_, [this](const auto& each) { return !owned_.contains(each.first); });
    session_.renew();
    return commit_offsets(session_, {group_, id_, epoch_}, uncommitted_);
  };
  auto code = send();
  if (code == ErrorCode::stale_member_epoch) {
    if (Status status = heartbeat(); !status) return status;
    code = send();
  }
  if (code && is_fencing(*code)) {
    fence();
    return {};
  }
  if (code == ErrorCode::none) uncommitted_.clear();
  return group_status("cannot commit the offsets of consumer group " + group_, code);
}

void GroupMembership::leave() {
  // If the request fails, the coordinator removes the member when its session expires.
  if (epoch_ != 0)
    (void)send_heartbeat(session_, {.group_id = group_, .member_id = id_, .member_epoch = kLeavingEpoch});
}

}  // namespace esc::esctl
