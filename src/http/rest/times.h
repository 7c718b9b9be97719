// Parses the timestamps of the REST API. The accepted forms are "2021-02-05T19:14:42.123Z",
// "2021-02-05T20:14:42+01:00" and a number of milliseconds.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "../fields.h"
#include "esc/base/moment.h"

namespace esc::http {

// Returns milliseconds since the Unix epoch, or nullopt if the text is not a timestamp.
[[nodiscard]] std::optional<std::int64_t> time_in(std::string_view text);
// Reads a required timestamp, and records an error in `fields` if it is missing or invalid.
[[nodiscard]] std::int64_t needed_time(Fields& fields, std::string_view name);

}  // namespace esc::http
