// Formats one server log line into a fixed buffer without allocating. Long values are truncated, and a field
// that still does not fit is omitted. The line then contains truncated=true. JSON lines always stay valid.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "esc/obs/log.h"

namespace esc::obs {

struct LineInput {
  LogFormat format = LogFormat::text;
  Nanos wall_nanos = 0;
  LogLevel level = LogLevel::info;
  std::string_view source;
  std::string_view event;
  Fields fields;
  std::uint64_t suppressed = 0;  // appended as a field when not 0
};

inline constexpr std::size_t kLineBytesMax = 1000;  // with its newline

// Writes the line with its newline; returns its length. `out` holds at least kLineBytesMax bytes.
[[nodiscard]] std::size_t format_line(std::span<char> out, const LineInput& input);

}  // namespace esc::obs
