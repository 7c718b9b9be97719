#include "esc/base/point.h"

#include <algorithm>

#include "esc/base/moment.h"
#include "esc/base/quantity.h"

namespace esc {

std::optional<Point> Point::parse(std::string_view text, WallMs now) {
  if (text == "start" || text == "earliest") return Point{Kind::start};
  if (text == "end" || text == "latest") return Point{Kind::end};
  const bool by_count = text.starts_with("last:");
  const bool by_time = text.starts_with("ms:");
  if (const auto number = parse_integer(text.substr(by_count ? 5 : by_time ? 3 : 0))) {
    if (*number < 0) return std::nullopt;
    return Point{by_count ? Kind::last : by_time ? Kind::time : Kind::offset, *number};
  }
  const auto time = parse_moment(text, now);
  return time ? std::optional(Point{Kind::time, *time}) : std::nullopt;
}

std::int64_t Point::within(std::int64_t found, std::int64_t end) const {
  if (kind == Kind::end || found < 0) return end;
  if (kind == Kind::last) return std::max(found, end - value);
  return kind == Kind::offset ? std::clamp(value, found, std::max(found, end)) : found;
}

std::string Point::rejection(std::span<const std::int64_t> ends, Use use) const {
  if (kind != Kind::offset || ends.empty()) return {};
  const auto [lowest, highest] = std::ranges::minmax(ends);
  if (value <= (use == Use::read ? highest : lowest)) return {};
  const std::string offset = "offset " + std::to_string(value) + " is beyond the end";
  if (value <= highest)
    return offset + " of a partition, which is " + std::to_string(lowest) +
           "; select the partitions that have this offset";
  return offset + ", which is " + std::to_string(highest) +
         "; for the end, write end, and for a time, write 2026-01-31T14:30Z or ms:TIME";
}

}  // namespace esc
