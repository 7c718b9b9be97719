#include "esc/base/moment.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <ctime>

#include "esc/base/quantity.h"
#include "esc/base/units.h"

namespace esc {

namespace {

// Removes and returns a number of exactly `digits` digits from the start of `text`.
std::optional<int> take_number(std::string_view& text, std::size_t digits) {
  const std::string_view number = text.substr(0, digits);
  const auto value = parse_integer(number);
  if (number.size() != digits || !value || *value < 0) return std::nullopt;
  text.remove_prefix(digits);
  return static_cast<int>(*value);
}

bool take(std::string_view& text, std::string_view any_of) {
  if (text.empty() || any_of.find(text.front()) == std::string_view::npos) return false;
  text.remove_prefix(1);
  return true;
}

// Removes the digits of a fraction of a second, and returns it in milliseconds.
std::optional<int> take_fraction(std::string_view& text) {
  std::optional<int> milliseconds;
  int weight = 100;
  while (const auto digit = take_number(text, 1)) {
    milliseconds = milliseconds.value_or(0) + *digit * weight;
    weight /= 10;
  }
  return milliseconds;
}

// Parses "Z", "+02", "+0200" or "-03:30" into minutes east of UTC.
std::optional<int> parse_utc_offset(std::string_view text) {
  if (text == "Z" || text == "z") return 0;
  const int sign = text.starts_with('-') ? -1 : 1;
  if (!take(text, "+-")) return std::nullopt;
  const auto hours = take_number(text, 2);
  const auto minutes = take(text, ":") || !text.empty() ? take_number(text, 2) : 0;
  if (!hours || !minutes || !text.empty() || *hours > 23 || *minutes > 59) return std::nullopt;
  return sign * (*hours * 60 + *minutes);
}

std::optional<std::int64_t> parse_date(std::string_view text) {
  std::tm date{};
  const auto year = take_number(text, 4);
  if (!year || !take(text, "-")) return std::nullopt;
  const auto month = take_number(text, 2);
  if (!month || !take(text, "-")) return std::nullopt;
  const auto day = take_number(text, 2);
  if (!day) return std::nullopt;
  if (text.starts_with('+') || text.starts_with('-')) return std::nullopt;  // an offset needs a time
  std::optional<int> fraction = 0;
  if (take(text, "T ")) {
    const auto hour = take_number(text, 2);
    const auto minute = hour && take(text, ":") ? take_number(text, 2) : std::nullopt;
    if (!minute) return std::nullopt;
    const bool has_second = take(text, ":");
    const auto second = has_second ? take_number(text, 2) : 0;
    if (has_second && take(text, ".,")) fraction = take_fraction(text);
    if (!second || *hour > 23 || *minute > 59 || *second > 60) return std::nullopt;
    date.tm_hour = *hour;
    date.tm_min = *minute;
    date.tm_sec = *second;
  }
  const bool universal = !text.empty();
  const auto offset = universal ? parse_utc_offset(text) : 0;
  if (!fraction || !offset || *month < 1 || *month > 12 || *day < 1 || *day > 31) return std::nullopt;
  date.tm_year = *year - 1900;
  date.tm_mon = *month - 1;
  date.tm_mday = *day;
  date.tm_isdst = -1;
  const std::time_t seconds = universal ? ::timegm(&date) : std::mktime(&date);
  if (date.tm_mday != *day) return std::nullopt;  // a nonexistent date, such as February 30
  return std::int64_t{seconds} * 1000 + *fraction - std::int64_t{*offset} * 60'000;
}

// "64M" and "10G" are powers of two, as in systemd; "5m" is minutes, "2w" weeks.
std::optional<std::int64_t> parse_short_size(std::string_view text) {
  if (const auto size = parse_size(text)) return size;
  constexpr std::string_view kUnits = "KMGTkmgt";
  const bool is_short = !text.empty() && kUnits.find(text.back()) != std::string_view::npos;
  return is_short ? parse_size(std::string(text) + "iB") : std::nullopt;
}

std::optional<std::int64_t> parse_short_duration(std::string_view text) {
  if (const auto duration = parse_duration(text, kMillisecond)) return duration;
  struct Word {
    std::string_view name;
    std::int64_t milliseconds;
  };
  constexpr std::array kWords = {Word{"m", 60'000},        Word{"min", 60'000},     Word{"w", 604'800'000},
                                 Word{"sec", 1000},        Word{"second", 1000},    Word{"minute", 60'000},
                                 Word{"hr", 3'600'000},    Word{"hour", 3'600'000}, Word{"day", 86'400'000},
                                 Word{"week", 604'800'000}};
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const auto number = parse_integer(text.substr(0, digits));
  text.remove_prefix(digits);
  if (text.starts_with(' ')) text.remove_prefix(1);
  if (text.size() > 2 && text.ends_with('s')) text.remove_suffix(1);
  const auto* const word = std::ranges::find(kWords, text, &Word::name);
  if (!number || *number > 1'000'000 || word == kWords.end()) return std::nullopt;
  return *number * word->milliseconds;
}

// "1.5"
std::string with_tenths(double value) {
  const std::int64_t tenths = std::llround(value * 10);
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
}

}  // namespace

std::optional<std::int64_t> parse_length(std::string_view text) {
  return parse_short_duration(text);
}

std::optional<std::int64_t> parse_amount(std::string_view text) {
  return parse_short_size(text);
}

std::optional<std::int64_t> parse_moment(std::string_view text, std::int64_t now_ms) {
  if (const auto date = parse_date(text)) return date;
  const bool has_unit = !text.empty() && (text.back() < '0' || text.back() > '9');
  const auto before = has_unit ? parse_short_duration(text) : std::nullopt;
  if (!before) return std::nullopt;
  return std::max<std::int64_t>(now_ms - *before, 0);
}

std::string plain_setting(std::string_view key, std::string_view value) {
  const auto number = key.ends_with(".ms")      ? parse_short_duration(value)
                      : key.ends_with(".bytes") ? parse_short_size(value)
                                                : std::nullopt;
  if (number) return std::to_string(*number);
  if (!key.ends_with(".budget.ms")) return std::string(value);
  const auto microseconds = value.ends_with("ms") ? parse_milliseconds(value.substr(0, value.size() - 2))
                                                  : parse_duration(value, kMicrosecond);
  return microseconds ? format_milliseconds(*microseconds) : std::string(value);
}

std::string duration_text(std::int64_t milliseconds) {
  if (milliseconds < 0) return "?";
  // As in the console, only values below 10 keep a fraction.
  const auto rounded = [](double value) {
    const std::int64_t tenths = std::llround(value * 10);
    return tenths < 100 && tenths % 10 != 0 ? with_tenths(value) : std::to_string(std::llround(value));
  };
  const double seconds = static_cast<double>(milliseconds) / 1000;
  if (seconds < 60) return rounded(seconds) + " s";
  if (seconds < 3600) return rounded(seconds / 60) + " min";
  if (seconds < 48 * 3600) return rounded(seconds / 3600) + " h";
  return std::to_string(milliseconds / 86'400'000) + " days";  // never overstates the time to an expiry
}

std::string size_text(std::int64_t bytes) {
  constexpr std::array kUnits = {" KiB", " MiB", " GiB", " TiB"};
  if (bytes < 0) return "?";
  if (bytes < 1024) return std::to_string(bytes) + " B";
  double value = static_cast<double>(bytes) / 1024;
  std::size_t unit = 0;
  while (value >= 1024 && unit + 1 < kUnits.size()) {
    value /= 1024;
    ++unit;
  }
  return (value < 10 ? with_tenths(value) : std::to_string(std::llround(value))) + kUnits[unit];
}

}  // namespace esc
