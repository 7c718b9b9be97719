// Identifies a partition, and groups partitions by topic for a request.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace esc::esctl {

struct TopicPartition {
  std::string topic;
  std::int32_t index = 0;

  [[nodiscard]] std::string text() const { return topic + "-" + std::to_string(index); }
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};
using PartitionSet = std::set<TopicPartition>;
using PartitionOffsets = std::map<TopicPartition, std::int64_t>;

// Maps a topic name to the entries that a request has for its partitions.
template <class Entry>
using ByTopic = std::map<std::string, std::vector<Entry>>;

[[nodiscard]] inline PartitionSet partitions_in(const PartitionOffsets& offsets) {
  PartitionSet partitions;
  for (const auto& [partition, offset] : offsets) partitions.insert(partition);
  return partitions;
}

[[nodiscard]] inline std::vector<std::string> topics_in(const PartitionSet& partitions) {
  std::vector<std::string> topics;
  for (const TopicPartition& partition : partitions) {
    if (topics.empty() || topics.back() != partition.topic) topics.push_back(partition.topic);
  }
  return topics;
}

}  // namespace esc::esctl
