// Parses and formats the times, durations and sizes that users enter and read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace esc {

// Parses a duration such as "2h", "90s", "5m" or "7 days" into milliseconds. A bare number is in
// milliseconds.
[[nodiscard]] std::optional<std::int64_t> parse_length(std::string_view text);
// Parses a size such as "64MiB", "1GB" or "64M" into bytes. Single-letter units are powers of 1024.
[[nodiscard]] std::optional<std::int64_t> parse_amount(std::string_view text);

// Parses a time into milliseconds since 1970, or returns nullopt. Accepts "2026-03-01", "2026-03-01 14:30",
// "2026-03-01T14:30:05Z", or a duration before `now_ms` such as "2h". A time without Z or a UTC offset is
// local time.
[[nodiscard]] std::optional<std::int64_t> parse_moment(std::string_view text, std::int64_t now_ms);

// Converts a topic setting with a unit to the number that the server expects. "7d" becomes 604800000 for a
// key ending in .ms, and "64MiB" becomes 67108864 for one ending in .bytes. A latency budget can have a
// fraction, so "500us" becomes 0.5. Other values are returned unchanged.
[[nodiscard]] std::string plain_setting(std::string_view key, std::string_view value);

// Formats milliseconds since 1970, such as "2021-02-05T19:14:42.007Z".
[[nodiscard]] std::string utc_text(std::int64_t time_ms);
// Formats a duration, such as "3 s", "5 min" or "2 days".
[[nodiscard]] std::string duration_text(std::int64_t milliseconds);
// Formats a size, such as "512 B" or "1.5 GiB".
[[nodiscard]] std::string size_text(std::int64_t bytes);

}  // namespace esc
