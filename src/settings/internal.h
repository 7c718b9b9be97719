// What the files of this module share.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/settings/definition.h"

namespace esc::settings {

// A hidden override that records the version of the defaults with which a topic was created. Older releases
// ignore it.
inline constexpr std::string_view kDefaultsKey = "esc.defaults";

inline constexpr Type kLatencyBudgetType = {.kind = Kind::real, .unit = kMillisecond};
inline constexpr Nanos kLatencyBudgetMax = 60 * kSecond;
[[nodiscard]] Status set_latency_budget(Nanos& budget, std::string_view value);
[[nodiscard]] std::string latency_budget_text(Nanos budget);

// Returns the error of a Field::set_text.
[[nodiscard]] std::unexpected<Error> must_be(std::string_view accepted);
// Parses an integer, a boolean or a choice.
[[nodiscard]] Result<std::int64_t> parse_number(const Type& type, std::string_view value);
// Makes a client's text short and safe enough for a message.
[[nodiscard]] std::string excerpt(std::string_view text);

// Returns the entry of `names` most similar to `name`, or an empty string if none is close.
[[nodiscard]] std::string_view nearest_name(std::string_view name, std::span<const std::string_view> names);

}  // namespace esc::settings
