// Places in a topic that a request names, and the offsets that they are.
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

// In each partition that has an end. `found` is what ListOffsets tells for this place, or of the first
// events. Nothing: it tells nothing of one of them.
[[nodiscard]] std::optional<Offsets> offsets_within(Point point, const Offsets& found, const Offsets& ends);

// Of these partitions, or of all when there are none. Leaders are waited for: a partition that came later
// would begin anywhere.
[[nodiscard]] Task<Outcome<Offsets>> ends_of(Kafka& kafka, const std::string& topic,
                                             const std::set<std::int32_t>& partitions,
                                             Isolation isolation = Isolation::read_uncommitted);

// In each of these partitions: the first event that is there or behind it, and the end when there is none.
// Leaders are waited for.
[[nodiscard]] Task<Outcome<Offsets>> offsets_of(Kafka& kafka, const std::string& topic, Point point,
                                                const Offsets& ends);

}  // namespace esc::async_client
