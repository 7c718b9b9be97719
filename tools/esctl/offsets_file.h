// Parses the offsets for `esctl group reset --from-file`.
#pragma once

#include <string_view>

#include "esc/base/result.h"
#include "topic_partition.h"

namespace esc::esctl {

// Reads the CSV of kafka-consumer-groups --export: TOPIC,PARTITION,OFFSET, or GROUP,TOPIC,PARTITION,OFFSET,
// from which it takes the rows of `group`. Semicolons, tabs or spaces (as in rpk's files) may replace the
// commas. An optional header row names the columns. An error names the line.
[[nodiscard]] Result<PartitionOffsets> parse_offsets_file(std::string_view saved, std::string_view group);

}  // namespace esc::esctl
