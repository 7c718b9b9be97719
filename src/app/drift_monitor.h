// Compares the host with its tuning plan while the node runs. It logs drift at startup, and updates the
// metrics once a minute.
//
// Threading: the updates have their own thread, because a read from sysfs or a driver can block.
#pragma once

#include <functional>
#include <thread>

#include "esc/host/tuning_plan.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"

namespace esc::app {

class DriftMonitor {
 public:
  DriftMonitor(host::TuningTarget target, obs::Scope& metrics, obs::LogSource& log,
               const std::function<void()>& prepare_thread);

 private:
  // Sets the metrics. Returns a description of the drift, or an empty string.
  std::string update();

  const host::TuningTarget target_;
  obs::Gauge& tuned_;
  obs::Gauge& drift_;
  std::jthread thread_;
};

}  // namespace esc::app
