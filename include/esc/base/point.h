// A place in a topic as people type it: "start", "end", an offset, a time, how long ago.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "esc/base/units.h"

namespace esc {

struct Point {
  enum class Kind : std::uint8_t { start, end, offset, time, last };
  // For who has typed something else.
  static constexpr std::string_view kForms =
      "start, end, an offset, a time like 2026-01-31T14:30Z, an age like 2h, ms:TIME, or last:COUNT";

  Kind kind = Kind::end;
  std::int64_t value = 0;  // the offset, the time in milliseconds, or how many events

  // "earliest" and "latest" are Kafka's words. Nothing: it is no place.
  [[nodiscard]] static std::optional<Point> parse(std::string_view text, WallMs now);

  // The offset in a partition that ends at `end`. `found` is its first event, or, for a time, the first one
  // that is not older; -1: there is none.
  [[nodiscard]] std::int64_t within(std::int64_t found, std::int64_t end) const;
};

}  // namespace esc
