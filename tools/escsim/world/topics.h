// The topics of a simulation.
#pragma once

#include <cstdint>
#include <string_view>

namespace esc::escsim {

inline constexpr std::string_view kTopic =
    "events";  // every seed has this topic, and only some have the others
inline constexpr std::string_view kRecreatedTopic = "recreated";
inline constexpr std::int32_t kRecreatedPartitions = 2;
inline constexpr std::string_view kTable = "table";  // is compacted
inline constexpr std::string_view kExpiringTopic = "expiring";
inline constexpr std::string_view kAdjustedTopic = "adjusted";  // its retention and its cleanup policy change
inline constexpr std::string_view kAutomaticTopic = "automatic";  // of the short-lived producers
inline constexpr std::string_view kOutput = "output";             // of transactions

// Returns true if the model knows every batch of the topic. The other topics have their own checks.
[[nodiscard]] inline bool is_whole(std::string_view topic) {
  return topic != kTable && topic != kExpiringTopic && topic != kAdjustedTopic && topic != kAutomaticTopic &&
         topic != kOutput;
}

}  // namespace esc::escsim
