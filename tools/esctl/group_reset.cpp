// group reset: where an empty group goes on.
#include <fmt/format.h>

#include <map>

#include "commands.h"
#include "esc/wire/api/offset_commit.h"
#include "group_client.h"
#include "json.h"
#include "outcome.h"
#include "places.h"
#include "table.h"

namespace esc::esctl {

namespace {

using wire::ErrorCode;

// Later versions of OffsetCommit have ids instead.
constexpr std::int16_t kNamesTopics = 9;

Status commit_targets(const Options& options, const GroupResetOptions& reset,
                      const std::vector<FoundPlace>& targets, Deadline deadline, ErrorCode expected) {
  std::vector<wire::OffsetCommitRequest::Partition> partitions;
  for (const FoundPlace& target : targets)
    partitions.push_back({.partition_index = target.partition, .committed_offset = target.offset});
  const wire::OffsetCommitRequest::Topic topic{.name = reset.topic, .partitions = partitions};
  wire::OffsetCommitRequest request;
  request.group_id = reset.group;
  request.topics = {&topic, 1};
  const auto code =
      ask_coordinator(options.addresses(), reset.group, deadline, [&](Client& client) -> Result<ErrorCode> {
        const auto reply = client.call<wire::OffsetCommitResponse>(request, kNamesTopics);
        if (!reply) return std::unexpected(reply.error());
        for (const auto& answered : reply->message.topics) {
          for (const auto& partition : answered.partitions) {
            if (partition.error_code != ErrorCode::none) return partition.error_code;
          }
        }
        return ErrorCode::none;
      });
  if (!code) return std::unexpected(code.error());
  if (*code == expected) return {};
  return std::unexpected(
      group_error(fmt::format("cannot reset the offsets of consumer group {}", reset.group), *code));
}

// The server authorizes a commit before it looks for the partition, so a commit for partition -1 tests the
// ACLs.
Status check_commit(const Options& options, const GroupResetOptions& reset, Deadline deadline) {
  FoundPlace nowhere{};
  nowhere.partition = -1;
  return commit_targets(options, reset, {nowhere}, deadline, ErrorCode::unknown_topic_or_partition);
}

}  // namespace

Status group_reset(const Options& options, const GroupResetOptions& reset) {
  const Deadline deadline = options.deadline();
  const auto lag = fetch_lag(options.addresses(), reset.group, deadline);
  if (!lag && lag.error().code != Errc::not_found) return std::unexpected(lag.error());
  if (!lag && !reset.create) return std::unexpected(lag.error());
  std::map<std::int32_t, std::int64_t> before;
  if (lag) {
    for (const auto& each : lag->message.partitions) {
      if (each.topic == reset.topic && each.committed_offset >= 0)
        before[each.partition_index] = each.committed_offset;
    }
  }
  const auto targets = find_places(options.addresses(), {reset.topic, reset.partitions, reset.to}, deadline);
  if (!targets) return std::unexpected(targets.error());
  if (lag && lag->message.group_state != "Empty" && lag->message.group_state != "Dead")
    return std::unexpected(
        group_error(fmt::format("cannot reset the offsets of consumer group {}", reset.group),
                    ErrorCode::non_empty_group));
  if (Status status = reset.execute ? commit_targets(options, reset, *targets, deadline, ErrorCode::none)
                                    : check_commit(options, reset, deadline);
      !status)
    return status;
  Json list = Json::array();
  Table table({{"TOPIC"},
               {"PARTITION", Table::Align::right},
               {"FROM", Table::Align::right},
               {"TO", Table::Align::right}});
  for (const FoundPlace& target : *targets) {
    const auto old = before.find(target.partition);
    table.add({reset.topic, std::to_string(target.partition),
               old == before.end() ? "-" : std::to_string(old->second), std::to_string(target.offset)});
    Json json = Json::object();
    json.set("partition", target.partition).set("from", old == before.end() ? Json() : Json(old->second));
    list.push(json.set("to", target.offset));
  }
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("group", reset.group).set("topic", reset.topic).set("executed", reset.execute);
    fmt::print("{}\n", json.set("partitions", std::move(list)).text());
  } else {
    fmt::print("{}{}\n", table.text(),
               reset.execute ? "Done." : "Nothing was changed. Add --execute to reset the offsets.");
  }
  return {};
}

}  // namespace esc::esctl
