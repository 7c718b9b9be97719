// The properties and services of the local node that the monitor module depends on.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "esc/obs/metrics.h"
#include "esc/ops/history.h"

namespace esc::monitor {

struct LocalNode {
  std::int32_t node = 0;
  std::string cluster_id{};
  std::function<bool()> requires_authentication{};
  std::function<std::string()> kafka_address{};
  const obs::Registry* metrics = nullptr;
  std::shared_ptr<ops::History> history{};  // null disables the periodic measurements (survey.h)
};

}  // namespace esc::monitor
