#include "esc/base/name_patterns.h"

#include <algorithm>

namespace esc {
namespace {

// The first match of each inner part is always a correct choice, so no backtracking is needed.
bool matches_pattern(std::string_view pattern, std::string_view name) {
  std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == name;
  if (!name.starts_with(pattern.substr(0, star))) return false;
  for (std::size_t at = 0; at != std::string_view::npos; at = name.find(pattern.substr(0, star))) {
    name.remove_prefix(at + star);
    pattern.remove_prefix(star + 1);
    star = pattern.find('*');
    if (star == std::string_view::npos) return name.ends_with(pattern);
  }
  return false;
}

}  // namespace

bool matches_any(const NamePatterns& patterns, std::string_view name) {
  return std::ranges::any_of(patterns,
                             [name](const std::string& each) { return matches_pattern(each, name); });
}

}  // namespace esc
