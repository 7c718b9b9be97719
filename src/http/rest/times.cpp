#include "times.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <ctime>

#include "esc/base/quantity.h"

namespace esc::http {

namespace {

// Parses a UTC offset such as "Z" or "+01:00", and returns it in minutes.
std::optional<int> zone_in(const std::string& text) {
  if (text == "Z" || text == "z") return 0;
  char sign = 0;
  int hours = 0, minutes = 0, end = 0;
  if (std::sscanf(text.c_str(), "%c%2d:%2d%n", &sign, &hours, &minutes, &end) != 3 ||
      static_cast<std::size_t>(end) != text.size() || (sign != '+' && sign != '-') || hours < 0 ||
      hours > 23 || minutes < 0 || minutes > 59)
    return std::nullopt;
  return (sign == '-' ? -1 : 1) * (hours * 60 + minutes);
}

}  // namespace

std::optional<std::int64_t> time_in(std::string_view given) {
  if (const auto number = parse_integer(given)) return *number < 0 ? std::nullopt : number;
  const std::string text(given);
  int year = 0, month = 0, day = 0, hour = 0, minute = 0, end = 0;
  double second = 0;
  if (std::sscanf(text.c_str(), "%4d-%2d-%2dT%2d:%2d:%lf%n", &year, &month, &day, &hour, &minute, &second,
                  &end) != 6)
    return std::nullopt;
  const std::optional<int> ahead = zone_in(text.substr(static_cast<std::size_t>(end)));
  const std::chrono::year_month_day date{std::chrono::year(year),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day))};
  const bool is_time = hour >= 0 && hour <= 23 && minute >= 0 && minute <= 59 && second >= 0 && second < 61;
  if (!ahead || !date.ok() || !is_time) return std::nullopt;
  const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
  const std::int64_t minutes = (days * 24 + hour) * 60 + minute - *ahead;
  const std::int64_t time = minutes * 60'000 + static_cast<std::int64_t>(second * 1000 + 0.5);
  return time < 0 ? std::nullopt : std::optional(time);
}

std::string time_text(std::int64_t milliseconds) {
  const std::time_t seconds = static_cast<std::time_t>(milliseconds / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", utc.tm_year + 1900, utc.tm_mon + 1,
                     utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec, milliseconds % 1000);
}

std::int64_t needed_time(Fields& fields, std::string_view name) {
  const auto time = time_in(fields.needed_text(name));
  if (!time)
    fields.reject_field(name,
                        "must be a time such as 2021-02-05T19:14:42Z, or milliseconds since the Unix epoch");
  return time.value_or(0);
}

}  // namespace esc::http
