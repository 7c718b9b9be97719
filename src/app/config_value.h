// Values of the configuration as operators write them; sizes and durations are in esc/base/quantity.h.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "esc/base/quantity.h"

namespace esc::app {

// What a file or an option holds for one key, before it is known what the key wants.
struct RawValue {
  enum class Type : std::uint8_t { boolean, integer, text, other };
  Type type = Type::other;
  bool boolean = false;
  std::int64_t integer = 0;
  std::string text{};     // type text; a list of nodes in its one-line form
  std::string printed{};  // as the operator wrote it, for messages
};

// Quoted with TOML's escapes.
[[nodiscard]] std::string toml_quoted(std::string_view text);

inline constexpr std::string_view kWhyNoNodeZero =
    "0 means \"no node\" in the Raft log and between nodes, so add 1 to ids that start at 0";

}  // namespace esc::app
