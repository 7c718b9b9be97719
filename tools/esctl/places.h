// Resolves a position from the command line, such as "earliest" or a time, to an offset in each partition.
// esc/base/point.h defines the syntax.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client.h"

namespace esc::esctl {

// Returns the syntax error, or an empty string if `text` is a valid position.
[[nodiscard]] std::string check_place(const std::string& text);

struct RequestedPosition {
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty for all partitions
  std::string at;                        // validated by check_place()
};
struct FoundPlace {
  std::int32_t partition = 0;
  std::int64_t offset = -1;  // within the partition's offset range
  std::int64_t end = -1;     // the partition's end offset
};
// Fails with Errc::not_found if the topic or a partition does not exist.
[[nodiscard]] Result<std::vector<FoundPlace>> find_places(const Bootstrap& bootstrap,
                                                          const RequestedPosition& requested,
                                                          Deadline deadline);

}  // namespace esc::esctl
