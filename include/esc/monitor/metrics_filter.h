// Filters /metrics by the caller's ACLs. A sample is removed if it names or counts resources that the caller
// may not describe.
#pragma once

#include <string>
#include <string_view>

#include "esc/monitor/permissions.h"

namespace esc::monitor {

// `text` is in Prometheus' text format, as obs::Registry writes it.
[[nodiscard]] std::string visible_metrics(std::string_view text, const Permissions& permissions);

}  // namespace esc::monitor
