// Removes the samples from /metrics that name or count resources which the caller may not describe. Pure.
#pragma once

#include <string>
#include <string_view>

#include "esc/monitor/permissions.h"

namespace esc::monitor {

// `text` is in Prometheus' text format, as obs::Registry writes it.
[[nodiscard]] std::string visible_metrics(std::string_view text, const Permissions& permissions);

}  // namespace esc::monitor
