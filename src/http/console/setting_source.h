// The console's names for the values of Kafka's ConfigSource.
#pragma once

#include <cstdint>
#include <string_view>

namespace esc::http {

[[nodiscard]] constexpr std::string_view setting_source_name(std::int8_t source) {
  switch (source) {
    case 1: return "topic";
    case 2: return "node";
    case 3: return "cluster";
    case 4: return "file";
    default: return "default";
  }
}

}  // namespace esc::http
