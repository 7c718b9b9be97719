// Raw configuration values. The parsers for sizes and durations are in esc/base/quantity.h.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "esc/base/quantity.h"

namespace esc::app {

// A value from a file or an option, before it is converted to the key's type.
struct RawValue {
  enum class Type : std::uint8_t { boolean, integer, text, other };
  Type type = Type::other;
  bool boolean = false;
  std::int64_t integer = 0;
  std::string text{};     // for Type::text, which includes the one-line form of a node list
  std::string printed{};  // as the operator wrote it, for messages
};

// Returns `text` as a quoted and escaped TOML string.
[[nodiscard]] std::string toml_quoted(std::string_view text);

inline constexpr std::string_view kWhyNoNodeZero =
    "0 means \"no node\" in the Raft log and between nodes, so add 1 to ids that start at 0";

}  // namespace esc::app
