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

constexpr auto kListTimeout = std::chrono::seconds(1);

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
  if (totals.events == 0) return totals.unknown ? "unknown" : "0 records";
  return fmt::format("{} records, the oldest written {} ago", totals.events,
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

Json uncommitted_json(const PartitionLag& lag) {
  Json json = Json::object();
  json.set("topic", lag.topic).set("partition", lag.partition_index);
  json.set("log_start_offset", json_or_null(lag.log_start_offset));
  json.set("log_end_offset", json_or_null(lag.log_end_offset));
  json.set("events", json_or_null(lag.lag_events)).set("lag_ms", json_or_null(lag.lag_ms));
  return json;
}

bool is_uncommitted(const PartitionLag& lag) {
  return lag.committed_offset < 0;
}

void print_lag(const Options& options, const std::string& group, const wire::GroupLagResponse& lag,
               const std::vector<PartitionLag>& all) {
  const Totals totals = total_of(all);
  if (options.output == Output::json) {
    Json partitions = Json::array();
    Json uncommitted = Json::array();
    for (const PartitionLag& each : all) {
      if (is_uncommitted(each)) {
        uncommitted.push(uncommitted_json(each));
      } else {
        partitions.push(partition_lag_json(each));
      }
    }
    Json json = Json::object();
    json.set("group", group).set("state", lag.group_state).set("generation", lag.generation_id);
    json.set("lag_events", totals.events).set("lag_ms", totals.milliseconds).set("complete", !totals.unknown);
    json.set("partitions", std::move(partitions)).set("never_committed", std::move(uncommitted));
    fmt::print("{}\n", json.text());
    return;
  }
  if (all.empty()) {
    fmt::print("Consumer group {} has no committed offsets and no assigned partitions.\n", shown(group));
    return;
  }
  using Align = Table::Align;
  Table table({{"TOPIC"},
               {"PARTITION", Align::right},
               {"COMMITTED", Align::right},
               {"END", Align::right},
               {"LAG", Align::right},
               {"SECONDS", Align::right}});
  for (const PartitionLag& each : all) {
    table.add({std::string(each.topic), std::to_string(each.partition_index),
               is_uncommitted(each) ? "never" : std::to_string(each.committed_offset),
               or_unknown(each.log_end_offset), or_unknown(each.lag_events), seconds(each.lag_ms)},
              is_uncommitted(each) ? Tone::doubtful : Tone::plain);
  }
  fmt::print("{}Total lag of consumer group {}: {}.\n", table.text(), shown(group), text_of(totals));
  if (const auto uncommitted = std::ranges::count_if(all, is_uncommitted); uncommitted > 0)
    fmt::print("Partitions without a committed offset: {}. All their records count as lag.\n", uncommitted);
}

// The partitions of the response, and the assigned partitions that it lacks: nodes up to release 0.2.0 report
// only those with a committed offset. The result refers to `group` and `lag`.
Result<std::vector<PartitionLag>> all_partitions(const Bootstrap& bootstrap, const DescribedGroup& group,
                                                 const wire::GroupLagResponse& lag, Deadline deadline) {
  std::vector<PartitionLag> all(lag.partitions.begin(), lag.partitions.end());
  if (group.protocol_type != "consumer") return all;
  std::map<std::string_view, std::set<std::int32_t>> missing;
  for (const DescribedMember& member : group.members) {
    for (const auto& [topic, partitions] : member.assignment)
      missing[topic].insert(partitions.begin(), partitions.end());
  }
  for (const PartitionLag& each : all) missing[each.topic].erase(each.partition_index);
  std::vector<std::string> topics;
  for (const auto& [topic, partitions] : missing) {
    if (!partitions.empty()) topics.emplace_back(topic);
  }
  if (topics.empty()) return all;
  const auto leaders = find_leaders_of(bootstrap, topics, deadline);
  if (!leaders) return std::unexpected(leaders.error());
  const TopicOffsets firsts = offsets_at(*leaders, wire::kEarliestTimestamp, deadline);
  const TopicOffsets ends = offsets_at(*leaders, wire::kLatestTimestamp, deadline);
  for (const auto& [topic, partitions] : missing) {
    const auto found = ends.find(std::string(topic));
    if (found == ends.end()) continue;  // deleted meanwhile
    for (const std::int32_t partition : partitions) {
      const auto index = static_cast<std::size_t>(partition);
      if (index >= found->second.size()) continue;
      PartitionLag& added = all.emplace_back(PartitionLag{.topic = topic, .partition_index = partition});
      const auto& first = firsts.at(found->first)[index];
      const auto& end = found->second[index];
      if (!first || !end) continue;
      added.log_start_offset = first->offset;
      added.log_end_offset = end->offset;
      added.lag_events = end->offset - first->offset;
    }
  }
  return all;
}

// Every node tells of the groups that it coordinates. One that hangs does not use up the others' time.
Status list_of_node(const wire::MetadataResponse::Broker& broker, Deadline deadline,
                    std::map<std::string, ListedGroup>& groups) {
  auto client = connect_to(client::address_text(broker.host, broker.port),
                           std::min(deadline, Clock::now() + kListTimeout));
  if (!client) return std::unexpected(client.error());
  const auto reply = client->call<wire::ListGroupsResponse>(wire::ListGroupsRequest{});
  if (!reply) return std::unexpected(reply.error());
  for (const auto& group : reply->message.groups) {
    groups[unescape_client_name(group.group_id)] = {std::string(group.group_state),
                                                    std::string(group.protocol_type), broker.node_id};
  }
  return {};
}

}  // namespace

Status group_list(const Options& options) {
  const auto metadata = coordinating_nodes(options.addresses(), "consumer groups", options.deadline());
  if (!metadata) return std::unexpected(metadata.error());
  std::map<std::string, ListedGroup> groups;
  Status status;
  for (const auto& broker : metadata->message.brokers) {
    if (const Status reported_all = list_of_node(broker, options.deadline(), groups); !reported_all) {
      add_failure(status, {reported_all.error().code,
                           fmt::format("cannot list the consumer groups that node {} coordinates: {}",
                                       broker.node_id, reported_all.error().message)});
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
  const auto all = all_partitions(options.addresses(), *found, lag->message, deadline);
  if (!all) return std::unexpected(all.error());
  print_lag(options, group, lag->message, *all);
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
    table.add({member.id, unescape_client_name(member.instance.value_or("-")), member.client_id, member.host,
               text_of(member.assignment)});
  }
  fmt::print("{}", found->members.empty() ? "No members.\n" : table.text());
  return {};
}

}  // namespace esc::esctl
