// Patterns for the names of topics and consumer groups. In a pattern, '*' matches any text, and every other
// character matches itself.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace esc {

using NamePatterns = std::vector<std::string>;

// Returns true if one of the patterns matches the whole name.
[[nodiscard]] bool matches_any(const NamePatterns& patterns, std::string_view name);

struct NameFilter {
  NamePatterns included{};
  NamePatterns excluded{};

  [[nodiscard]] bool selects(std::string_view name) const {
    return matches_any(included, name) && !matches_any(excluded, name);
  }
  bool operator==(const NameFilter&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.included, self.excluded); }
};

}  // namespace esc
