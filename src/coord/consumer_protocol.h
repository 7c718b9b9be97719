// Codecs for ConsumerProtocolSubscription and ConsumerProtocolAssignment. The classic protocol treats them as
// opaque bytes, but the coordinator must interpret them for classic members of a KIP-848 group.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/coord/topics.h"

namespace esc::coord {

inline constexpr std::string_view kConsumerType = "consumer";  // the protocol type of ordinary consumers

struct Subscription {
  std::int16_t version = 0;
  std::vector<std::string> topics;
  Partitions owned;  // omits partitions of unknown topics
  std::optional<std::string> rack;
};

// Returns nullopt if the bytes are not a valid subscription.
[[nodiscard]] std::optional<Subscription> read_subscription(ByteView metadata, const Topics& topics);

[[nodiscard]] std::vector<std::byte> write_assignment(const Partitions& partitions, std::int16_t version,
                                                      const Topics& topics);
// Returns the assigned partitions, omitting those of unknown topics.
[[nodiscard]] Partitions read_assignment(ByteView assignment, const Topics& topics);
[[nodiscard]] bool has_user_data(ByteView assignment, const Topics& topics);

}  // namespace esc::coord
