// Points in time and lengths of time as people type them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace esc {

// A length of time in milliseconds: "2h", "90s", "5m", "7 days"; a bare number counts milliseconds.
[[nodiscard]] std::optional<std::int64_t> parse_length(std::string_view text);
// In bytes: "64MiB", "1GB", "64M" (a power of two).
[[nodiscard]] std::optional<std::int64_t> parse_amount(std::string_view text);

// In milliseconds since 1970: "2026-03-01", "2026-03-01 14:30", "2026-03-01T14:30:05Z" (without Z: this
// machine's time zone), or a length of time before `now_ms`: "2h". Unset when it is none of these.
[[nodiscard]] std::optional<std::int64_t> parse_moment(std::string_view text, std::int64_t now_ms);

// The value of a topic's setting as the server takes it: "7d" for a key in .ms is 604800000, "64MiB" for one
// in .bytes 67108864. What is no such value stays as it is.
[[nodiscard]] std::string plain_setting(std::string_view key, std::string_view value);

// "3 s", "5 min", "2 days".
[[nodiscard]] std::string duration_text(std::int64_t milliseconds);
// "512 B", "1.5 GiB".
[[nodiscard]] std::string size_text(std::int64_t bytes);

}  // namespace esc
