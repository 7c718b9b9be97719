#include "group_members.h"

#include <fmt/format.h>

#include "esc/base/text.h"
#include "esc/wire/api/consumer_group_describe.h"
#include "esc/wire/api/describe_groups.h"
#include "group_client.h"

namespace esc::esctl {

namespace {

using wire::ErrorCode;

template <class Member>
DescribedMember describe(const Member& member, const wire::NullableString& instance) {
  DescribedMember described;
  described.id = unescape_client_name(member.member_id);
  if (instance) described.instance = std::string(*instance);
  described.client_id = unescape_client_name(member.client_id);
  described.host = member.client_host;
  return described;
}

// The code says group_id_not_found for a group of the other kind.
Result<ErrorCode> ask_classic(Client& client, wire::String name, DescribedGroup& group) {
  wire::DescribeGroupsRequest request;
  request.groups = {&name, 1};
  const auto reply = client.call<wire::DescribeGroupsResponse>(request);
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.groups.size() != 1)
    return fail(Errc::corruption, "the response does not include the consumer group");
  const auto& found = reply->message.groups[0];
  group.state = found.group_state;
  group.protocol_type = found.protocol_type;
  group.protocol = found.protocol_data;
  for (const auto& member : found.members) {
    group.members.push_back(describe(member, member.group_instance_id));
    group.members.back().assignment = client::parse_assignment(member.member_assignment);
  }
  return found.error_code;
}

Result<ErrorCode> ask_consumer(Client& client, wire::String name, DescribedGroup& group) {
  wire::ConsumerGroupDescribeRequest request;
  request.group_ids = {&name, 1};
  const auto reply = client.call<wire::ConsumerGroupDescribeResponse>(request);
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.groups.size() != 1)
    return fail(Errc::corruption, "the response does not include the consumer group");
  const auto& found = reply->message.groups[0];
  group.state = found.group_state;
  group.protocol_type = "consumer";
  group.protocol = found.assignor_name;
  for (const auto& member : found.members) {
    group.members.push_back(describe(member, member.instance_id));
    for (const auto& topic : member.assignment.topic_partitions)
      group.members.back().assignment[std::string(topic.topic_name)] = {topic.partitions.begin(),
                                                                        topic.partitions.end()};
  }
  return found.error_code;
}

Json assignment_json(const DescribedMember& member) {
  Json topics = Json::object();
  for (const auto& [topic, partitions] : member.assignment) topics.set(topic, json_array(partitions));
  return topics;
}

}  // namespace

Json members_json(const DescribedGroup& group) {
  Json members = Json::array();
  for (const DescribedMember& member : group.members) {
    Json json = Json::object();
    json.set("member", member.id);
    json.set("instance", member.instance ? Json(*member.instance) : Json());
    json.set("client_id", member.client_id).set("host", member.host);
    members.push(json.set("assignment", assignment_json(member)));
  }
  return members;
}

Result<ErrorCode> describe_at_coordinator(Client& client, std::string_view name, DescribedGroup& group) {
  group = {};
  group.coordinator = client.address();
  if (client.offers(wire::ApiKey::consumer_group_describe)) {
    auto consumer = ask_consumer(client, name, group);
    if (!consumer || *consumer != ErrorCode::group_id_not_found) return consumer;
    group.members.clear();
  }
  return ask_classic(client, name, group);
}

Result<DescribedGroup> describe_group(Session& session, std::string_view name) {
  DescribedGroup group;
  const auto code = ask_coordinator(
      session, name, [&](Client& client) { return describe_at_coordinator(client, name, group); });
  if (Status status = group_status(fmt::format("consumer group {}", name), code); !status)
    return std::unexpected(status.error());
  return group;
}

}  // namespace esc::esctl
