// Parses and formats sizes and durations with units, and suggests corrections for mistyped words.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace esc {

// Parses "64MiB", "1GB" or "4096" into bytes. Returns nullopt on invalid text or overflow.
[[nodiscard]] std::optional<std::int64_t> parse_size(std::string_view text);
inline constexpr std::string_view kSizeUnits = "B, KiB, MiB, GiB, TiB, kB, MB, GB, TB";

// Parses a duration such as "10ms" or "7d". The result is in units of `unit_ns` nanoseconds. A number without
// a suffix is taken to be in these units already. Returns nullopt on invalid text, overflow or a fractional
// result (such as "500us" in milliseconds).
[[nodiscard]] std::optional<std::int64_t> parse_duration(std::string_view text, std::int64_t unit_ns);
inline constexpr std::string_view kDurationUnits = "us, ms, s, min, h, d";

// These functions convert between microseconds and milliseconds with up to three decimals, such as "0.25".
[[nodiscard]] std::optional<std::int64_t> parse_milliseconds(std::string_view text);
[[nodiscard]] std::string format_milliseconds(std::int64_t microseconds);

// Parses a signed integer. Returns nullopt if the text contains anything else.
[[nodiscard]] std::optional<std::int64_t> parse_integer(std::string_view text);

// These functions return the shortest exact form, such as "1MiB" for 1048576 and "1000B" for 1000.
[[nodiscard]] std::string format_size(std::int64_t bytes);
[[nodiscard]] std::string format_duration(std::int64_t count, std::int64_t unit_ns);

// Returns up to three candidates closest to `word` by edit distance, joined with " or ".
[[nodiscard]] std::string did_you_mean(std::string_view word, std::span<const std::string_view> candidates);

}  // namespace esc
