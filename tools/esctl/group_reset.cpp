// `esctl group reset` changes the committed offsets of an inactive consumer group.
#include <fmt/format.h>

#include <algorithm>

#include "commands.h"
#include "esc/client/small_file.h"
#include "group_client.h"
#include "json.h"
#include "offsets_file.h"
#include "places.h"
#include "table.h"

namespace esc::esctl {

namespace {

using wire::ErrorCode;

constexpr std::size_t kOffsetsFileMebibytesMax = 64;

Result<PartitionOffsets> targets_from_file(Session& session, const GroupResetOptions& reset) {
  const auto text =
      client::read_small_file(reset.file == "-" ? "/dev/stdin" : reset.file, kOffsetsFileMebibytesMax);
  if (!text) return std::unexpected(text.error());
  const auto wanted = parse_offsets_file(*text, reset.group);
  if (!wanted) return fail(wanted.error().code, shown(reset.file) + ": " + wanted.error().message);
  session.renew();
  const auto leaders = session.leaders(topics_in(partitions_in(*wanted)));
  if (!leaders) return std::unexpected(leaders.error());
  for (const auto& [partition, offset] : *wanted) {
    if (Status status = check_partition(*leaders, partition); !status) return std::unexpected(status.error());
  }
  auto targets = clamp_offsets(session, *wanted);
  if (!targets) return targets;
  for (const auto& [partition, offset] : *targets) {
    if (offset < wanted->at(partition))
      return fail(Errc::invalid_argument, fmt::format("offset {} of {} is beyond the end, which is {}",
                                                      wanted->at(partition), partition.text(), offset));
    if (offset != wanted->at(partition))
      fmt::print(stderr, "esctl: offset {} of {} is out of range, so the new offset is {}\n",
                 wanted->at(partition), partition.text(), offset);
  }
  return targets;
}

// Omits partitions without a committed offset, unless --partition names them.
Result<PartitionOffsets> shifted_targets(Session& session, const GroupResetOptions& reset,
                                         const PartitionSet& partitions, const PartitionOffsets& committed) {
  const auto uncommitted = [&](const TopicPartition& partition) {
    return fail(Errc::not_found,
                fmt::format("consumer group {} has no committed offset to shift in {}. Set one with --to",
                            shown(reset.group), partition.text()));
  };
  PartitionOffsets targets;
  for (const TopicPartition& partition : partitions) {
    if (const auto found = committed.find(partition); found != committed.end()) {
      targets[partition] = found->second + std::min(*reset.shift, INT64_MAX - found->second);
    } else if (!reset.partitions.empty()) {
      return uncommitted(partition);
    }
  }
  if (targets.empty()) return uncommitted(*partitions.begin());
  return clamp_offsets(session, std::move(targets));
}

Result<PartitionOffsets> find_targets(Session& session, const GroupResetOptions& reset,
                                      const PartitionOffsets& committed) {
  if (!reset.file.empty()) return targets_from_file(session, reset);
  const auto topics = reset.all_topics ? topics_in(partitions_in(committed)) : reset.topics;
  if (topics.empty())
    return fail(Errc::not_found,
                fmt::format("consumer group {} has no committed offsets. Name its topics with --topic",
                            shown(reset.group)));
  const auto partitions = select_partitions(session, topics, reset.partitions);
  if (!partitions) return std::unexpected(partitions.error());
  return reset.shift ? shifted_targets(session, reset, *partitions, committed)
                     : find_places(session, *partitions, reset.to, Point::Use::read);
}

// Tests the ACLs of all topics first, so that a denial leaves all offsets unchanged. The server authorizes a
// commit before it looks for the partition, so a commit for partition -1 is such a test.
Result<ErrorCode> commit_targets(Session& session, const GroupResetOptions& reset,
                                 const PartitionOffsets& targets) {
  PartitionOffsets probes;
  for (const auto& [partition, offset] : targets) probes[{partition.topic, -1}] = -1;
  auto code = commit_offsets(session, {.group = reset.group}, probes, ErrorCode::unknown_topic_or_partition);
  if (code == ErrorCode::none && reset.execute)
    code = commit_offsets(session, {.group = reset.group}, targets);
  if (code == ErrorCode::unknown_member_id) return ErrorCode::non_empty_group;  // a member has just joined
  return code;
}

void print_reset(const Options& options, const GroupResetOptions& reset, const PartitionOffsets& committed,
                 const PartitionOffsets& targets) {
  using enum Table::Align;
  const auto before = [&](const TopicPartition& partition) {
    return committed.contains(partition) ? committed.at(partition) : -1;
  };
  if (reset.exports) {
    for (const auto& [partition, offset] : targets)
      fmt::print("{},{},{}\n", partition.topic, partition.index, offset);
  } else if (options.output == Output::json) {
    Json list = Json::array();
    for (const auto& [partition, offset] : targets) {
      Json item = Json::object();
      item.set("topic", partition.topic).set("partition", partition.index);
      list.push(item.set("from", json_or_null(before(partition))).set("to", offset));
    }
    Json json = Json::object();
    json.set("group", reset.group).set("topic", reset.topics.size() == 1 ? Json(reset.topics[0]) : Json());
    fmt::print("{}\n", json.set("executed", reset.execute).set("partitions", std::move(list)).text());
  } else {
    Table table({{"TOPIC"}, {"PARTITION", right}, {"FROM", right}, {"TO", right}});
    for (const auto& [partition, offset] : targets)
      table.add({partition.topic, std::to_string(partition.index),
                 before(partition) < 0 ? "-" : std::to_string(before(partition)), std::to_string(offset)});
    fmt::print("{}{}\n", table.text(),
               reset.execute ? "Done." : "Nothing was changed. Add --execute to reset the offsets.");
  }
}

}  // namespace

Status group_reset(const Options& options, const GroupResetOptions& reset) {
  Session session = options.session();
  const auto lag = fetch_lag(session, reset.group);
  if (!lag && (lag.error().code != Errc::not_found || !reset.create)) return std::unexpected(lag.error());
  PartitionOffsets committed;
  if (lag) {
    for (const auto& each : lag->message.partitions) {
      if (each.committed_offset >= 0)
        committed[{std::string(each.topic), each.partition_index}] = each.committed_offset;
    }
  }
  const auto targets = find_targets(session, reset, committed);
  if (!targets) return std::unexpected(targets.error());
  const bool is_active = lag && lag->message.group_state != "Empty" && lag->message.group_state != "Dead";
  Status status =
      group_status("cannot reset the offsets of consumer group " + reset.group,
                   is_active ? ErrorCode::non_empty_group : commit_targets(session, reset, *targets));
  if (status) print_reset(options, reset, committed, *targets);
  return status;
}

}  // namespace esc::esctl
