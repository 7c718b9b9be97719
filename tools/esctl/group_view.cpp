// `esctl group describe` and `esctl group lag`.
#include <fmt/format.h>

#include <algorithm>

#include "commands.h"
#include "descriptions.h"
#include "esc/base/moment.h"
#include "group_client.h"
#include "group_members.h"
#include "json.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

using wire::ErrorCode;
using PartitionLag = wire::GroupLagResponse::Partition;

std::string text_of(const Assignment& assignment) {
  std::string text;
  for (const auto& [topic, partitions] : assignment)
    text += fmt::format("{}{}:{}", text.empty() ? "" : " ", topic, fmt::join(partitions, ","));
  return text.empty() ? "-" : text;
}

std::string or_unknown(std::int64_t value) {
  return value < 0 ? "?" : fmt::format("{}", value);
}

std::string text_of(const LagTotals& totals) {
  if (totals.records == 0) return totals.unknown ? "unknown" : "0 records";
  return fmt::format("{} records, the oldest written {} ago", totals.records,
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

Json group_lag_json(const std::string& group, const wire::GroupLagResponse& lag) {
  const LagTotals totals = total_of(lag.partitions);
  Json partitions = Json::array();
  Json uncommitted = Json::array();
  for (const PartitionLag& each : lag.partitions) {
    if (is_uncommitted(each)) {
      uncommitted.push(uncommitted_json(each));
    } else {
      partitions.push(partition_lag_json(each));
    }
  }
  Json json = Json::object();
  json.set("group", group).set("state", lag.group_state).set("generation", lag.generation_id);
  json.set("lag_events", totals.records).set("lag_ms", totals.milliseconds).set("complete", !totals.unknown);
  json.set("partitions", std::move(partitions)).set("never_committed", std::move(uncommitted));
  return json;
}

std::string group_lag_text(const std::string& group, wire::Array<PartitionLag> all) {
  if (all.empty())
    return fmt::format("Consumer group {} has no committed offsets and no assigned partitions.\n",
                       shown(group));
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
               or_unknown(each.log_end_offset), or_unknown(each.lag_events), lag_seconds_text(each.lag_ms)},
              is_uncommitted(each) ? Tone::doubtful : Tone::plain);
  }
  std::string text = fmt::format("{}Total lag of consumer group {}: {}.\n", table.text(), shown(group),
                                 text_of(total_of(all)));
  if (const auto uncommitted = std::ranges::count_if(all, is_uncommitted); uncommitted > 0)
    text += fmt::format("Partitions without a committed offset: {}. All their records count as lag.\n",
                        uncommitted);
  return text;
}

Json group_description_json(const std::string& group, const DescribedGroup& found,
                            const wire::GroupLagResponse& lag) {
  const LagTotals totals = total_of(lag.partitions);
  Json json = Json::object();
  json.set("group", group).set("state", found.state).set("generation", lag.generation_id);
  json.set("protocol_type", found.protocol_type).set("protocol", found.protocol);
  json.set("coordinator", found.coordinator)
      .set("lag_events", totals.records)
      .set("lag_ms", totals.milliseconds);
  json.set("members", members_json(found));
  return json;
}

std::string group_description_text(const std::string& group, const DescribedGroup& found,
                                   const wire::GroupLagResponse& lag) {
  Table table({{"MEMBER"}, {"INSTANCE"}, {"CLIENT"}, {"HOST"}, {"ASSIGNMENT"}});
  for (const DescribedMember& member : found.members) {
    table.add({member.id, unescape_client_name(member.instance.value_or("-")), member.client_id, member.host,
               text_of(member.assignment)});
  }
  return fmt::format(
      "Group        {}\nState        {}, generation {}\nProtocol     {}\nCoordinator  {}\n"
      "Lag          {}\n\n{}",
      shown(group), found.state, lag.generation_id, found.protocol.empty() ? "-" : shown(found.protocol),
      found.coordinator, text_of(total_of(lag.partitions)),
      found.members.empty() ? "No members.\n" : table.text());
}

Status add_group_details(Session& session, const std::string& group, GroupDetails details,
                         Descriptions& out) {
  const auto lag = fetch_lag(session, group);
  if (!lag) return std::unexpected(lag.error());
  const auto found = describe_group(session, group);
  if (!found) return std::unexpected(found.error());
  if (details == GroupDetails::members) {
    if (out.is_json()) {
      out.add_json(group_description_json(group, *found, lag->message));
    } else {
      out.add_text(group_description_text(group, *found, lag->message));
    }
    return {};
  }
  if (out.is_json()) {
    out.add_json(group_lag_json(group, lag->message));
  } else {
    out.add_text(group_lag_text(group, lag->message.partitions));
  }
  return {};
}

}  // namespace

Status group_describe(const Options& options, const NameSelection& selection, GroupDetails details) {
  const auto groups = select_groups(options, selection);
  if (!groups) return std::unexpected(groups.error());
  Session session = options.session();
  Descriptions out(options, selection);
  Status status = for_each_group(session, *groups, selection, [&](const std::string& group) {
    return add_group_details(session, group, details, out);
  });
  out.finish();
  return status;
}

}  // namespace esc::esctl
