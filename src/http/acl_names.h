// The names that REST v3 uses for the resource types, pattern types, operations and permissions of ACLs.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

namespace esc::http {

// Each array is indexed by Kafka's numeric code.
inline constexpr std::array<std::string_view, 8> kTypeWords = {
    "UNKNOWN", "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"};
inline constexpr std::array<std::string_view, 5> kPatternWords = {"UNKNOWN", "ANY", "MATCH", "LITERAL",
                                                                  "PREFIXED"};
inline constexpr std::array<std::string_view, 16> kOperationWords = {"UNKNOWN",
                                                                     "ANY",
                                                                     "ALL",
                                                                     "READ",
                                                                     "WRITE",
                                                                     "CREATE",
                                                                     "DELETE",
                                                                     "ALTER",
                                                                     "DESCRIBE",
                                                                     "CLUSTER_ACTION",
                                                                     "DESCRIBE_CONFIGS",
                                                                     "ALTER_CONFIGS",
                                                                     "IDEMPOTENT_WRITE",
                                                                     "CREATE_TOKENS",
                                                                     "DESCRIBE_TOKENS",
                                                                     "TWO_PHASE_COMMIT"};
inline constexpr std::array<std::string_view, 4> kPermissionWords = {"UNKNOWN", "ANY", "DENY", "ALLOW"};

[[nodiscard]] inline std::string_view word_for(std::span<const std::string_view> words, std::int8_t number) {
  const auto place = static_cast<std::size_t>(number);
  return place < words.size() ? words[place] : words[0];
}

}  // namespace esc::http
