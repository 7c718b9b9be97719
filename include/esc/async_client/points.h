// Resolves a Point to an offset in each partition. A Point is a position in a topic that a user specifies,
// such as the end, a time or the last N records.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/read.h"
#include "esc/base/point.h"

namespace esc::async_client {

// Resolves `point` for each partition in `ends`. `found` is the result of ListOffsets for the point's time,
// or the log start offsets if the point is not a time. Returns nullopt if `found` lacks a partition.
[[nodiscard]] std::optional<Offsets> offsets_within(Point point, const Offsets& found, const Offsets& ends);

// Returns the end offsets of `partitions`, or of all partitions if the set is empty. It waits for missing
// leaders, because a reader would have no defined start in an omitted partition.
[[nodiscard]] Task<Outcome<Offsets>> ends_of(Kafka& kafka, const std::string& topic,
                                             const std::set<std::int32_t>& partitions,
                                             Isolation isolation = Isolation::read_uncommitted);

// Returns the first offset at or after `point` for each partition in `ends`, or the end offset if there is no
// such record. It waits for missing leaders.
[[nodiscard]] Task<Outcome<Offsets>> offsets_of(Kafka& kafka, const std::string& topic, Point point,
                                                const Offsets& ends);

}  // namespace esc::async_client
