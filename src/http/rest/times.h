// Times as JSON has them: "2021-02-05T19:14:42.123Z", "2021-02-05T20:14:42+01:00", or milliseconds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "../fields.h"

namespace esc::http {

// Since 1970, in milliseconds. Nothing: it is no time.
[[nodiscard]] std::optional<std::int64_t> time_in(std::string_view text);
[[nodiscard]] std::string time_text(std::int64_t milliseconds);
// Refused when it is missing, or no time.
[[nodiscard]] std::int64_t needed_time(Fields& fields, std::string_view name);

}  // namespace esc::http
