// Combines the DescribeLogDirs responses of several nodes, each of which may have only some partitions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "esc/wire/api/describe_log_dirs.h"

namespace esc::client {

// The bytes of one replica, by topic and partition.
using PartitionSizes = std::map<std::string, std::map<std::int32_t, std::int64_t>>;

// Keeps the largest replica of each partition, because the others may be behind.
inline void merge_sizes(const wire::DescribeLogDirsResponse& response, PartitionSizes& sizes) {
  for (const auto& directory : response.results) {
    for (const auto& topic : directory.topics) {
      auto& partitions = sizes[std::string(topic.name)];
      for (const auto& partition : topic.partitions) {
        std::int64_t& bytes = partitions[partition.partition_index];
        bytes = std::max(bytes, partition.partition_size);
      }
    }
  }
}

}  // namespace esc::client
