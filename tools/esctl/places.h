// Resolves a position from the command line, such as "earliest" or a time, to an offset in each partition.
// esc/base/point.h defines the syntax.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/base/point.h"
#include "offsets_client.h"

namespace esc::esctl {

// Returns the syntax error, or an empty string if `text` is a valid position.
[[nodiscard]] std::string check_place(const std::string& text);

// Fails with Errc::not_found if the partition does not exist. `leaders` must include its topic.
[[nodiscard]] Status check_partition(const TopicMaps& leaders, const TopicPartition& partition);
// Returns the partitions `indexes` of each topic, or all partitions if `indexes` is empty. Fails with
// Errc::not_found if a topic or partition does not exist.
[[nodiscard]] Result<PartitionSet> select_partitions(Session& session, const std::vector<std::string>& topics,
                                                     const std::vector<std::int32_t>& indexes);

// Returns an offset within the range of each partition. With read_committed, "end" and "last:COUNT" refer to
// the last stable offset. Fails if Point::rejection() objects.
[[nodiscard]] Result<PartitionOffsets> find_places(Session& session, const PartitionSet& partitions,
                                                   const std::string& position, Point::Use use,
                                                   Isolation isolation = Isolation::read_uncommitted);
// Replaces each offset that is out of range with the partition's earliest or latest offset.
[[nodiscard]] Result<PartitionOffsets> clamp_offsets(Session& session, PartitionOffsets offsets);

}  // namespace esc::esctl
