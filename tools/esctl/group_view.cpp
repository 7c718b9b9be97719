// group list, group describe, group lag.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "commands.h"
#include "esc/base/moment.h"
#include "esc/wire/api/list_groups.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/metadata.h"
#include "group_client.h"
#include "group_members.h"
#include "json.h"
#include "offsets_client.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;
using wire::ErrorCode;
using PartitionLag = wire::GroupLagResponse::Partition;

constexpr auto kListPatience = std::chrono::seconds(1);

struct ListedGroup {
  std::string state;
  std::string type;
  std::int32_t coordinator = -1;
};

std::string text_of(const Assignment& assignment) {
  std::string text;
  for (const auto& [topic, partitions] : assignment)
    text += fmt::format("{}{}:{}", text.empty() ? "" : " ", topic, fmt::join(partitions, ","));
  return text.empty() ? "-" : text;
}

std::string seconds(std::int64_t milliseconds) {
  return milliseconds < 0 ? "?" : fmt::format("{:.1f}", static_cast<double>(milliseconds) / 1000);
}

std::string or_unknown(std::int64_t value) {
  return value < 0 ? "?" : fmt::format("{}", value);
}

// A partition that a member has, without a committed offset.
struct Unread {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t first = -1;
  std::int64_t end = -1;
};

struct Totals {
  std::int64_t events = 0;
  std::int64_t milliseconds = 0;  // of the partition that is furthest behind
  bool unknown = false;
};

Totals total_of(wire::Array<PartitionLag> partitions) {
  Totals totals;
  for (const PartitionLag& lag : partitions) {
    totals.unknown = totals.unknown || lag.lag_events < 0 || lag.lag_ms < 0;
    totals.events += std::max<std::int64_t>(lag.lag_events, 0);
    totals.milliseconds = std::max(totals.milliseconds, lag.lag_ms);
  }
  return totals;
}

std::string text_of(const Totals& totals) {
  if (totals.events == 0) return totals.unknown ? "unknown" : "0 events behind";
  return fmt::format("{} events behind, the oldest written {} ago", totals.events,
                     duration_text(totals.milliseconds));
}

Json partition_lag_json(const PartitionLag& lag) {
  Json json = Json::object();
  json.set("topic", lag.topic).set("partition", lag.partition_index);
  json.set("committed_offset", lag.committed_offset).set("committed_ms", lag.committed_ms);
  json.set("log_start_offset", json_or_null(lag.log_start_offset));
  json.set("log_end_offset", json_or_null(lag.log_end_offset));
  json.set("lag_events", json_or_null(lag.lag_events)).set("lag_ms", json_or_null(lag.lag_ms));
  if (lag.error_code != ErrorCode::none) json.set("error", wire::to_string(lag.error_code));
  return json;
}

Json unread_json(const std::vector<Unread>& unread) {
  Json list = Json::array();
  for (const Unread& each : unread) {
    Json json = Json::object();
    json.set("topic", each.topic).set("partition", each.partition);
    json.set("log_start_offset", json_or_null(each.first)).set("log_end_offset", json_or_null(each.end));
    list.push(json.set("events", each.end < 0 ? Json() : Json(each.end - each.first)));
  }
  return list;
}

void print_lag(const Options& options, const std::string& group, const wire::GroupLagResponse& lag,
               const std::vector<Unread>& unread) {
  const Totals totals = total_of(lag.partitions);
  if (options.output == Output::json) {
    Json partitions = Json::array();
    for (const PartitionLag& each : lag.partitions) partitions.push(partition_lag_json(each));
    Json json = Json::object();
    json.set("group", group).set("state", lag.group_state).set("generation", lag.generation_id);
    json.set("lag_events", totals.events).set("lag_ms", totals.milliseconds).set("complete", !totals.unknown);
    json.set("partitions", std::move(partitions)).set("never_committed", unread_json(unread));
    fmt::print("{}\n", json.text());
    return;
  }
  using Align = Table::Align;
  Table table({{"TOPIC"},
               {"PARTITION", Align::right},
               {"COMMITTED", Align::right},
               {"END", Align::right},
               {"LAG", Align::right},
               {"SECONDS", Align::right}});
  for (const PartitionLag& each : lag.partitions) {
    table.add({std::string(each.topic), std::to_string(each.partition_index),
               or_unknown(each.committed_offset), or_unknown(each.log_end_offset),
               or_unknown(each.lag_events), seconds(each.lag_ms)});
  }
  for (const Unread& each : unread) {
    table.add({each.topic, std::to_string(each.partition), "never", or_unknown(each.end),
               each.end < 0 ? "?" : std::to_string(each.end - each.first), "-"},
              Tone::doubtful);
  }
  if (lag.partitions.empty() && unread.empty()) {
    fmt::print("Group {} has committed no offsets, and nobody reads in it.\n", shown(group));
    return;
  }
  fmt::print("{}", table.text());
  if (!lag.partitions.empty()) fmt::print("Group {}: {}.\n", shown(group), text_of(totals));
  if (!unread.empty()) {
    fmt::print("Of {} partitions the group has never committed an offset: LAG is all that they hold.\n",
               unread.size());
  }
}

// Partitions that members read and of which no offset was ever committed: their lag is known to nobody but
// them.
Result<std::vector<Unread>> find_unread(const Bootstrap& bootstrap, const DescribedGroup& group,
                                        const wire::GroupLagResponse& lag, Deadline deadline) {
  std::map<std::string, std::set<std::int32_t>> wanted;
  for (const DescribedMember& member : group.members) {
    for (const auto& [topic, partitions] : member.assignment)
      wanted[topic].insert(partitions.begin(), partitions.end());
  }
  for (const PartitionLag& each : lag.partitions) {
    if (const auto topic = wanted.find(std::string(each.topic)); topic != wanted.end())
      topic->second.erase(each.partition_index);
  }
  std::vector<std::string> topics;
  for (const auto& [topic, partitions] : wanted) {
    if (!partitions.empty()) topics.push_back(topic);
  }
  if (topics.empty()) return {};
  const auto leaders = find_leaders_of(bootstrap, topics, deadline);
  if (!leaders) return std::unexpected(leaders.error());
  const TopicOffsets firsts = offsets_at(*leaders, wire::kEarliestTimestamp, deadline);
  const TopicOffsets ends = offsets_at(*leaders, wire::kLatestTimestamp, deadline);
  std::vector<Unread> unread;
  for (const auto& [topic, end] : ends) {  // others were deleted meanwhile
    for (const std::int32_t partition : wanted[topic]) {
      const auto index = static_cast<std::size_t>(partition);
      if (index >= end.size()) continue;
      const auto& first = firsts.at(topic)[index];
      unread.push_back({topic, partition, first ? first->offset : -1, end[index] ? end[index]->offset : -1});
    }
  }
  return unread;
}

// Every node tells of the groups that it coordinates. One that hangs does not use up the others' time.
Status list_of_node(const wire::MetadataResponse::Broker& broker, Deadline deadline,
                    std::map<std::string, ListedGroup>& groups) {
  auto client = connect_to(client::address_text(broker.host, broker.port),
                           std::min(deadline, Clock::now() + kListPatience));
  if (!client) return std::unexpected(client.error());
  const auto reply = client->call<wire::ListGroupsResponse>(wire::ListGroupsRequest{});
  if (!reply) return std::unexpected(reply.error());
  for (const auto& group : reply->message.groups) {
    groups[told(group.group_id)] = {std::string(group.group_state), std::string(group.protocol_type),
                                    broker.node_id};
  }
  return {};
}

}  // namespace

Status group_list(const Options& options) {
  const auto metadata = coordinating_nodes(options.addresses(), "groups", options.deadline());
  if (!metadata) return std::unexpected(metadata.error());
  std::map<std::string, ListedGroup> groups;
  Status status;
  for (const auto& broker : metadata->message.brokers) {
    if (const Status told_all = list_of_node(broker, options.deadline(), groups); !told_all) {
      add_failure(status,
                  {told_all.error().code, fmt::format("the groups that node {} coordinates are missing: {}",
                                                      broker.node_id, told_all.error().message)});
    }
  }
  if (options.output == Output::json) {
    Json list = Json::array();
    for (const auto& [id, group] : groups) {
      Json json = Json::object();
      json.set("group", id).set("state", group.state).set("protocol_type", group.type);
      list.push(json.set("coordinator", group.coordinator));
    }
    fmt::print("{}\n", list.text());
    return status;
  }
  Table table({{"GROUP"}, {"STATE"}, {"TYPE"}, {"COORDINATOR", Table::Align::right}});
  for (const auto& [id, group] : groups)
    table.add({id, group.state, group.type.empty() ? "-" : group.type, std::to_string(group.coordinator)});
  fmt::print("{}", !groups.empty() ? table.text() : status ? "No consumer groups.\n" : "");
  return status;
}

Status group_lag(const Options& options, const std::string& group) {
  const Deadline deadline = options.deadline();
  const auto lag = fetch_lag(options.addresses(), group, deadline);
  if (!lag) return std::unexpected(lag.error());
  const auto found = describe_group(options.addresses(), group, deadline);
  if (!found) return std::unexpected(found.error());
  const auto unread = find_unread(options.addresses(), *found, lag->message, deadline);
  if (!unread) return std::unexpected(unread.error());
  print_lag(options, group, lag->message, *unread);
  return {};
}

Status group_describe(const Options& options, const std::string& group) {
  const Deadline deadline = options.deadline();
  const auto lag = fetch_lag(options.addresses(), group, deadline);
  if (!lag) return std::unexpected(lag.error());
  const auto found = describe_group(options.addresses(), group, deadline);
  if (!found) return std::unexpected(found.error());
  const Totals totals = total_of(lag->message.partitions);
  if (options.output == Output::json) {
    Json members = Json::array();
    for (const DescribedMember& member : found->members) {
      Json topics = Json::object();
      for (const auto& [topic, partitions] : member.assignment) {
        Json numbers = Json::array();
        for (const std::int32_t partition : partitions) numbers.push(partition);
        topics.set(topic, std::move(numbers));
      }
      Json json = Json::object();
      json.set("member", member.id);
      json.set("instance", member.instance ? Json(*member.instance) : Json());
      json.set("client_id", member.client_id).set("host", member.host);
      members.push(json.set("assignment", std::move(topics)));
    }
    Json json = Json::object();
    json.set("group", group).set("state", found->state).set("generation", lag->message.generation_id);
    json.set("protocol_type", found->protocol_type).set("protocol", found->protocol);
    json.set("coordinator", found->coordinator)
        .set("lag_events", totals.events)
        .set("lag_ms", totals.milliseconds);
    json.set("members", std::move(members));
    fmt::print("{}\n", json.text());
    return {};
  }
  fmt::print("Group        {}\nState        {}, generation {}\nProtocol     {}\nCoordinator  {}\n",
             shown(group), found->state, lag->message.generation_id,
             found->protocol.empty() ? "-" : shown(found->protocol), found->coordinator);
  fmt::print("Lag          {}\n\n", text_of(totals));
  Table table({{"MEMBER"}, {"INSTANCE"}, {"CLIENT"}, {"HOST"}, {"ASSIGNMENT"}});
  for (const DescribedMember& member : found->members) {
    table.add({member.id, told(member.instance.value_or("-")), member.client_id, member.host,
               text_of(member.assignment)});
  }
  fmt::print("{}", found->members.empty() ? "No members.\n" : table.text());
  return {};
}

}  // namespace esc::esctl
