// A user-specified position in a topic: its start or end, an offset, a time, or a number of records from the
// end.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "esc/base/units.h"

namespace esc {

struct Point {
  enum class Kind : std::uint8_t { start, end, offset, time, last };
  // The accepted forms, for error messages.
  static constexpr std::string_view kForms =
      "start, end, an offset, a time like 2026-01-31T14:30Z, an age like 2h, ms:TIME, or last:COUNT";

  Kind kind = Kind::end;
  std::int64_t value = 0;  // the offset, time in milliseconds or record count, depending on `kind`

  // Parses one of kForms, or Kafka's "earliest" and "latest". Returns nullopt for other text.
  [[nodiscard]] static std::optional<Point> parse(std::string_view text, WallMs now);

  // Resolves the position to an offset in a partition whose end offset is `end`. For Kind::time, `found` must
  // be the first offset at or after that time, or -1 if there is none. For the other kinds, `found` must be
  // the log start offset.
  [[nodiscard]] std::int64_t within(std::int64_t found, std::int64_t end) const;

  // An offset beyond the end is usually a mistyped time. A position from which to read, now or after a reset
  // of committed offsets, needs one partition that has reached the offset. A deletion needs all of them.
  enum class Use : std::uint8_t { read, deletion };
  // Returns the message that rejects the position, or an empty string. `ends` has the partitions' end
  // offsets.
  [[nodiscard]] std::string rejection(std::span<const std::int64_t> ends, Use use) const;
};

inline constexpr Point kPartitionStart{Point::Kind::start};

}  // namespace esc
