#include "esc/base/moment.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <ctime>

#include "esc/base/quantity.h"
#include "esc/base/units.h"

namespace esc {

namespace {

std::optional<std::int64_t> parse_date(const std::string& text) {
  std::tm date{};
  const char* rest = text.c_str();
  // The width excludes fields with fewer digits, which strptime() would accept.
  const auto take = [&](const char* format, std::ptrdiff_t width) {
    const char* const end = ::strptime(rest, format, &date);
    if (end == nullptr || end - rest != width) return false;
    rest = end;
    return true;
  };
  if (!take("%F", 10) || *rest == '+' || *rest == '-') return std::nullopt;  // an offset needs a time
  std::string fraction;
  if (*rest == 'T' || *rest == ' ') {
    ++rest;
    if (!take("%R", 5)) return std::nullopt;
    if (take(":%S", 3) && (*rest == '.' || *rest == ',')) {
      fraction.assign(rest + 1, std::strspn(rest + 1, "0123456789"));
      if (!fraction.empty()) rest += 1 + fraction.size();
    }
  }
  const std::string_view zone = std::string_view(text).substr(static_cast<std::size_t>(rest - text.c_str()));
  if (!zone.empty() && zone != "z" && !take("%z", std::ssize(zone))) return std::nullopt;
  const std::tm given = date;
  date.tm_isdst = -1;
  const std::int64_t seconds = zone.empty() ? std::mktime(&date) : ::timegm(&date) - given.tm_gmtoff;
  // The conversion changes the day of a nonexistent date, such as February 30.
  if (date.tm_mday != given.tm_mday || std::abs(given.tm_gmtoff) >= 24 * 3600) return std::nullopt;
  fraction.resize(3, '0');
  return seconds * 1000 + std::stoi(fraction);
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
  if (const auto date = parse_date(std::string(text))) return date;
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

std::string utc_text(std::int64_t time_ms) {
  const std::int64_t fraction = (time_ms % 1000 + 1000) % 1000;
  const std::time_t seconds = (time_ms - fraction) / 1000;
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", utc.tm_year + 1900, utc.tm_mon + 1,
                     utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec, fraction);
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
