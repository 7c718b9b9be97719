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

// Returns the end offsets of `partitions`, or of all partitions if the set is empty. If a partition has no
// leader, the function waits for one. It does not omit the partition, because a reader needs a starting
// offset in every partition.
[[nodiscard]] Task<Outcome<Offsets>> ends_of(Kafka& kafka, const std::string& topic,
                                             const std::set<std::int32_t>& partitions,
                                             Isolation isolation = Isolation::read_uncommitted);

// Returns, for each partition in `ends`, the offset of the first record at or after `point`. If a partition
// has no such record, the result is its end offset. If a partition has no leader, the function waits for one.
// Fails if Point::rejection() objects.
[[nodiscard]] Task<Outcome<Offsets>> offsets_of(Kafka& kafka, const std::string& topic, Point point,
                                                const Offsets& ends, Point::Use use = Point::Use::read);

}  // namespace esc::async_client
