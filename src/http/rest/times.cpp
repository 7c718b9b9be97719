#include "times.h"

#include <cmath>
#include <cstdlib>
#include <ctime>

#include "esc/base/quantity.h"
#include "esc/base/saved_text.h"

namespace esc::http {

std::optional<std::int64_t> time_in(std::string_view given) {
  if (const auto number = parse_integer(given)) return *number < 0 ? std::nullopt : number;
  const std::string text(given);
  std::tm date{};
  const char* const seconds = ::strptime(text.c_str(), "%FT%R:", &date);
  if (seconds == nullptr) return std::nullopt;
  char* zone = nullptr;
  const double second = std::strtod(seconds, &zone);
  if (zone == seconds || !(second >= 0 && second < 61)) return std::nullopt;
  std::tm offset{};
  const bool has_offset =
      (*zone == '+' || *zone == '-') && ::strptime(zone + 1, "%R", &offset) == text.c_str() + text.size();
  if (!has_offset && !equals_ignoring_case(zone, "Z")) return std::nullopt;
  const std::int64_t ahead = (*zone == '-' ? -60 : 60) * (offset.tm_hour * std::int64_t{60} + offset.tm_min);
  const int day = date.tm_mday;  // timegm() changes the day of a nonexistent date, such as February 30
  const std::int64_t time = (::timegm(&date) - ahead) * 1000 + std::llround(second * 1000);
  return date.tm_mday != day || time < 0 ? std::nullopt : std::optional(time);
}

std::int64_t needed_time(Fields& fields, std::string_view name) {
  const auto time = time_in(fields.needed_text(name));
  if (!time)
    fields.reject_field(name,
                        "must be a time such as 2021-02-05T19:14:42Z, or milliseconds since the Unix epoch");
  return time.value_or(0);
}

}  // namespace esc::http
