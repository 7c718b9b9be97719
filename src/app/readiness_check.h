// escd --check-ready, the health check of the container image, which has no other HTTP client.
#pragma once

#include "esc/app/config.h"
#include "esc/base/result.h"

namespace esc::app {

// Requests /readyz from the node that runs with this configuration. The error says why the node is not ready.
[[nodiscard]] Status check_ready(const Config& config);

}  // namespace esc::app
