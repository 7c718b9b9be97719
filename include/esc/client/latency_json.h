// Renders slow requests and latency budgets as JSON. docs/reference/openapi.yaml describes the fields.
#pragma once

#include <string>

#include "esc/client/latency_budgets.h"
#include "esc/client/slow_requests.h"

namespace esc::client {

enum class JsonLayout : std::int8_t { one_line = -1, indented = 2 };

[[nodiscard]] std::string json_text(const SlowRequests& slow, JsonLayout layout);
[[nodiscard]] std::string json_text(const LatencyBudgets& merged, JsonLayout layout);

}  // namespace esc::client
