// Finds the setting that a misspelled name means.
#include <algorithm>
#include <array>

#include "internal.h"

namespace esc::settings {
namespace {

constexpr std::size_t kNameMax = 64;

// Returns the edit distance, counting insertions, deletions, substitutions and adjacent swaps (optimal string
// alignment). Both strings must have at most kNameMax characters.
std::size_t distance(std::string_view left, std::string_view right) {
  std::array<std::array<std::size_t, kNameMax + 1>, 3> rows;
  for (std::size_t i = 0; i <= left.size(); ++i) {
    auto& cost = rows[i % 3];
    const auto& before = rows[(i + 2) % 3];
    const auto& before_that = rows[(i + 1) % 3];
    for (std::size_t j = 0; j <= right.size(); ++j) {
      if (i == 0 || j == 0) {
        cost[j] = i + j;
        continue;
      }
      const std::size_t replaced = before[j - 1] + (left[i - 1] == right[j - 1] ? 0 : 1);
      cost[j] = std::min({replaced, before[j] + 1, cost[j - 1] + 1});
      const bool swapped = i > 1 && j > 1 && left[i - 1] == right[j - 2] && left[i - 2] == right[j - 1];
      if (swapped) cost[j] = std::min(cost[j], before_that[j - 2] + 1);
    }
  }
  return rows[left.size() % 3][right.size()];
}

}  // namespace

std::string_view nearest_name(std::string_view name, std::span<const std::string_view> names) {
  if (name.size() > kNameMax) return {};
  // Allow one edit per three characters, and at most three edits.
  std::size_t least = std::min<std::size_t>(name.size() / 3, 3) + 1;
  std::string_view nearest;
  for (const std::string_view each : names) {
    if (each.size() > kNameMax || each.size() >= name.size() + least || name.size() >= each.size() + least)
      continue;
    const std::size_t letters = distance(name, each);
    if (letters >= least) continue;
    least = letters;
    nearest = each;
  }
  return nearest;
}

}  // namespace esc::settings
