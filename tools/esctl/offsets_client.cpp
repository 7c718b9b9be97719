#include "offsets_client.h"

#include <fmt/format.h>

#include <utility>

#include "esc/wire/api/list_offsets.h"

namespace esc::esctl {

namespace {

using WantedOffsets = ByTopic<wire::ListOffsetsRequest::Partition>;
using ListedOffsets = std::map<TopicPartition, Result<OffsetAt>>;

Status list_at_leader(Session& session, const std::string& address, const WantedOffsets& wanted,
                      Isolation isolation, ListedOffsets& listed) {
  const auto leader = session.node(address);
  if (!leader) return std::unexpected(leader.error());
  std::vector<wire::ListOffsetsRequest::Topic> topics;
  for (const auto& [name, partitions] : wanted) topics.push_back({.name = name, .partitions = partitions});
  const auto reply = (*leader)->call<wire::ListOffsetsResponse>(
      wire::ListOffsetsRequest{.isolation_level = static_cast<std::int8_t>(isolation), .topics = topics});
  if (!reply) return std::unexpected(reply.error());
  for (const auto& topic : reply->message.topics) {
    for (const auto& each : topic.partitions) {
      const auto found = listed.find({std::string(topic.name), each.partition_index});
      if (found == listed.end()) continue;
      found->second = OffsetAt{each.offset, each.timestamp};
      if (each.error_code != wire::ErrorCode::none)
        found->second = std::unexpected(
            leader_error("cannot list the offsets of " + found->first.text(), each.error_code));
    }
  }
  return {};
}

// Makes one attempt, and returns an entry for each partition.
ListedOffsets list_once(Session& session, const TopicMaps& leaders, const PartitionSet& partitions,
                        std::int64_t timestamp, Isolation isolation) {
  ListedOffsets listed;
  std::map<std::string, WantedOffsets> by_leader;
  for (const TopicPartition& partition : partitions) {
    const auto address = leader_address(leaders, partition);
    listed.emplace(partition, address ? fail(Errc::corruption, "the response does not include the partition")
                                      : std::unexpected(address.error()));
    if (address)
      by_leader[*address][partition.topic].push_back(
          {.partition_index = partition.index, .timestamp = timestamp});
  }
  for (const auto& [address, wanted] : by_leader) {
    const Status status = list_at_leader(session, address, wanted, isolation, listed);
    if (status) continue;
    for (const auto& [name, entries] : wanted) {
      for (const auto& entry : entries)
        listed.at({name, entry.partition_index}) = std::unexpected(status.error());
    }
  }
  return listed;
}

}  // namespace

TopicOffsets offsets_at(Session& session, const TopicMaps& topics, std::int64_t timestamp) {
  TopicOffsets offsets;
  PartitionSet missing;
  for (const auto& [name, map] : topics) {
    offsets[name].resize(map.leaders.size());
    for (std::size_t i = 0; i < map.leaders.size(); ++i) missing.insert({name, static_cast<std::int32_t>(i)});
  }
  bool is_first = true;
  // The result holds the errors.
  (void)session.retry([&]() -> Status {
    const auto leaders =
        std::exchange(is_first, false) ? Result<TopicMaps>(topics) : session.leaders(topics_in(missing));
    if (!leaders) return std::unexpected(leaders.error());
    for (const auto& [partition, found] :
         list_once(session, *leaders, missing, timestamp, Isolation::read_uncommitted)) {
      offsets[partition.topic][static_cast<std::size_t>(partition.index)] = found;
      if (found || found.error().code != Errc::not_leader) missing.erase(partition);
    }
    if (missing.empty()) return {};
    return fail(Errc::not_leader, "a leader has moved");
  });
  return offsets;
}

Result<PartitionOffsets> list_offsets(Session& session, const PartitionSet& partitions,
                                      std::int64_t timestamp, Isolation isolation) {
  if (partitions.empty()) return {};
  return session.retry([&]() -> Result<PartitionOffsets> {
    const auto leaders = session.leaders(topics_in(partitions));
    if (!leaders) return std::unexpected(leaders.error());
    PartitionOffsets offsets;
    for (const auto& [partition, found] : list_once(session, *leaders, partitions, timestamp, isolation)) {
      if (!found) return std::unexpected(found.error());
      offsets.emplace(partition, found->offset);
    }
    return offsets;
  });
}

}  // namespace esc::esctl
