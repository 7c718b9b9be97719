#include "offsets_client.h"

#include <fmt/format.h>

#include "esc/wire/api/list_offsets.h"
#include "outcome.h"

namespace esc::esctl {

namespace {

using WantedOffsets = std::map<std::string, std::vector<wire::ListOffsetsRequest::Partition>>;

Result<Reply<wire::ListOffsetsResponse>> ask_offsets(const std::string& address, const WantedOffsets& wanted,
                                                     Deadline deadline) {
  auto client = connect_to(address, deadline);
  if (!client) return std::unexpected(client.error());
  std::vector<wire::ListOffsetsRequest::Topic> topics;
  for (const auto& [name, partitions] : wanted) topics.push_back({.name = name, .partitions = partitions});
  wire::ListOffsetsRequest request;
  request.topics = topics;
  return client->call<wire::ListOffsetsResponse>(request);
}

void take_offsets(TopicOffsets& offsets, const wire::ListOffsetsResponse& response) {
  for (const auto& topic : response.topics) {
    const auto found = offsets.find(std::string(topic.name));
    if (found == offsets.end()) continue;
    for (const auto& partition : topic.partitions) {
      const auto index = static_cast<std::size_t>(partition.partition_index);
      if (index >= found->second.size()) continue;
      if (partition.error_code == wire::ErrorCode::none) {
        found->second[index] = OffsetAt{partition.offset, partition.timestamp};
      } else {
        found->second[index] = std::unexpected(server_error(
            fmt::format("cannot list the offsets of {}-{}", topic.name, index), partition.error_code, ""));
      }
    }
  }
}

}  // namespace

TopicOffsets offsets_at(const TopicMaps& topics, std::int64_t timestamp, Deadline deadline) {
  TopicOffsets offsets;
  std::map<std::string, WantedOffsets> wanted_of;  // by the leader's address
  for (const auto& [name, map] : topics) {
    std::vector<Result<OffsetAt>>& of_topic = offsets[name];
    for (std::size_t i = 0; i < map.leaders.size(); ++i) {
      of_topic.emplace_back(fail(Errc::timeout, fmt::format("partition {}-{} has no leader", name, i)));
      const auto partition = static_cast<std::int32_t>(i);
      const client::Node* const leader = map.leader(partition);
      if (leader == nullptr) continue;
      wanted_of[leader->address][name].push_back({.partition_index = partition, .timestamp = timestamp});
    }
  }
  for (const auto& [address, wanted] : wanted_of) {
    const auto reply = ask_offsets(address, wanted, deadline);
    if (reply) {
      take_offsets(offsets, reply->message);
      continue;
    }
    for (const auto& [name, partitions] : wanted) {
      for (const wire::ListOffsetsRequest::Partition& partition : partitions)
        offsets[name][static_cast<std::size_t>(partition.partition_index)] = std::unexpected(reply.error());
    }
  }
  return offsets;
}

}  // namespace esc::esctl
