// A place in each partition of a topic, as people type it (esc/base/point.h).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client.h"

namespace esc::esctl {

// Why it is none; empty: it is one.
[[nodiscard]] std::string check_place(const std::string& text);

struct RequestedPosition {
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty: all
  std::string at;                        // check_place() has been content with it
};
struct FoundPlace {
  std::int32_t partition = 0;
  std::int64_t offset = -1;  // within the log
  std::int64_t end = -1;     // of the log
};
// Errc::not_found: there is no such topic, or partition.
[[nodiscard]] Result<std::vector<FoundPlace>> find_places(const Bootstrap& bootstrap,
                                                          const RequestedPosition& requested,
                                                          Deadline deadline);

}  // namespace esc::esctl
