// The topics of a simulation.
#pragma once

#include <cstdint>
#include <string_view>

namespace esc::escsim {

inline constexpr std::string_view kTopic = "events";          // stays
inline constexpr std::string_view kPassingTopic = "passing";  // is deleted and created again, in some seeds
inline constexpr std::int32_t kPassingPartitions = 2;

inline constexpr std::string_view kTable = "table";    // is compacted, in some seeds
inline constexpr std::string_view kDiary = "diary";    // its events expire, in some seeds
inline constexpr std::string_view kOutput = "output";  // of transactions, in some seeds

// Whether the model knows every batch of the topic. Others lose some, and have checks of their own.
[[nodiscard]] inline bool is_whole(std::string_view topic) {
  return topic != kTable && topic != kDiary && topic != kOutput;
}

}  // namespace esc::escsim
