#include "esc/base/quantity.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>
#include <vector>

#include "esc/base/saved_text.h"
#include "esc/base/units.h"

namespace esc {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t factor;
};

constexpr std::array kSizes = {
    Unit{"TiB", 1LL << 40},
    Unit{"GiB", 1LL << 30},
    Unit{"MiB", 1LL << 20},
    Unit{"KiB", 1LL << 10},
    Unit{"TB", 1'000'000'000'000},
    Unit{"GB", 1'000'000'000},
    Unit{"MB", 1'000'000},
    Unit{"kB", 1'000},
    Unit{"B", 1},
};

constexpr std::array kDurations = {
    Unit{"d", 86'400 * kSecond}, Unit{"h", 3'600 * kSecond}, Unit{"min", 60 * kSecond},
    Unit{"s", kSecond},          Unit{"ms", kMillisecond},   Unit{"us", kMicrosecond},
};

// Splits "64 MiB" into 64 and "MiB"; digits may be grouped as in TOML ("1_000").
std::optional<std::pair<std::int64_t, std::string_view>> split_number(std::string_view text) {
  std::string digits;
  while (!text.empty() &&
         ((text.front() >= '0' && text.front() <= '9') || (text.front() == '_' && !digits.empty()))) {
    if (text.front() != '_') digits += text.front();
    text.remove_prefix(1);
  }
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (digits.empty() || error != std::errc{} || end != digits.data() + digits.size()) return std::nullopt;
  if (!text.empty() && text.front() == ' ') text.remove_prefix(1);
  return std::pair(number, text);
}

std::optional<std::int64_t> multiply(std::int64_t number, std::int64_t factor) {
  std::int64_t product = 0;
  if (__builtin_mul_overflow(number, factor, &product)) return std::nullopt;
  return product;
}

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::size_t diagonal = row[0];
    row[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t above = row[j];
      row[j] = std::min({above + 1, row[j - 1] + 1, diagonal + (a[i - 1] == b[j - 1] ? 0 : 1)});
      diagonal = above;
    }
  }
  return row[b.size()];
}

std::string_view leaf(std::string_view path) {
  const std::size_t dot = path.rfind('.');
  return dot == std::string_view::npos ? path : path.substr(dot + 1);
}

}  // namespace

std::optional<std::int64_t> parse_integer(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<std::int64_t> parse_size(std::string_view text) {
  const auto parts = split_number(text);
  if (!parts) return std::nullopt;
  if (parts->second.empty()) return parts->first;
  for (const Unit& unit : kSizes) {
    if (equals_ignoring_case(unit.name, parts->second)) return multiply(parts->first, unit.factor);
  }
  return std::nullopt;
}

std::optional<std::int64_t> parse_duration(std::string_view text, std::int64_t unit_ns) {
  const auto parts = split_number(text);
  if (!parts) return std::nullopt;
  if (parts->second.empty()) return parts->first;
  for (const Unit& unit : kDurations) {
    if (!equals_ignoring_case(unit.name, parts->second)) continue;
    if (unit.factor % unit_ns == 0) return multiply(parts->first, unit.factor / unit_ns);
    const std::int64_t divisor = unit_ns / unit.factor;
    if (parts->first % divisor != 0) return std::nullopt;
    return parts->first / divisor;
  }
  return std::nullopt;
}

std::optional<std::int64_t> parse_milliseconds(std::string_view text) {
  const std::size_t point = std::min(text.find('.'), text.size());
  const std::string_view fraction = text.substr(std::min(point + 1, text.size()));
  if (text.contains('-') || point + fraction.size() == 0 || fraction.size() > 3) return std::nullopt;
  return parse_integer(std::string(text.substr(0, point)).append(fraction).append(3 - fraction.size(), '0'));
}

std::string format_milliseconds(std::int64_t microseconds) {
  std::string fraction = std::to_string(1000 + microseconds % 1000).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return std::to_string(microseconds / 1000).append(fraction.empty() ? "" : ".").append(fraction);
}

std::string format_size(std::int64_t bytes) {
  for (const Unit& unit : kSizes) {
    // Decimal units would turn 1000 into "1kB"; operators of storage think in powers of two.
    const bool binary = unit.name.size() == 3 || unit.factor == 1;
    if (binary && bytes != 0 && bytes % unit.factor == 0)
      return std::to_string(bytes / unit.factor).append(unit.name);
  }
  return std::to_string(bytes) + "B";
}

std::string format_duration(std::int64_t count, std::int64_t unit_ns) {
  for (const Unit& unit : kDurations) {
    if (unit.factor < unit_ns) break;
    const std::int64_t factor = unit.factor / unit_ns;
    if (count != 0 && count % factor == 0) return std::to_string(count / factor).append(unit.name);
  }
  return std::to_string(count) + (unit_ns == kMillisecond ? "ms" : "us");
}

std::string did_you_mean(std::string_view word, std::span<const std::string_view> candidates) {
  std::vector<std::pair<std::size_t, std::string_view>> near;
  for (const std::string_view candidate : candidates) {
    // A correct key in the wrong section counts as one typing error.
    std::size_t distance = edit_distance(word, candidate);
    if (leaf(word) == leaf(candidate)) distance = std::min<std::size_t>(distance, 1);
    distance = std::min(distance, edit_distance(leaf(word), leaf(candidate)) + 1);
    if (distance <= 1 + leaf(word).size() / 3) near.emplace_back(distance, candidate);
  }
  std::ranges::stable_sort(near, {}, [](const auto& entry) { return entry.first; });
  std::string text;
  for (std::size_t i = 0; i < near.size() && i < 3 && near[i].first == near[0].first; ++i) {
    if (!text.empty()) text += " or ";
    text += near[i].second;
  }
  return text;
}

}  // namespace esc
