// Sends readiness, status and watchdog notifications to systemd, as in sd_notify(3).
//
// It does nothing if the process has no service manager. Threading: the main thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "esc/base/units.h"

namespace esc::app {

class ServiceManager {
 public:
  ServiceManager();

  // Sends `state`, such as "READY=1" or "STATUS=...". Separate several assignments with newlines.
  void notify(std::string_view state) const;

  // Resets the watchdog (WatchdogSec=) if every core has made progress. Call it periodically, with each
  // core's count of event loop iterations in `turns`. Returns false once per stall, when a core has been
  // stuck for half of the watchdog timeout.
  [[nodiscard]] bool watch(Nanos now, const std::vector<std::uint64_t>& turns);

 private:
  std::string socket_;  // empty without a service manager
  Nanos watchdog_ = 0;  // the watchdog timeout, or 0 if it is disabled
  Nanos reported_at_ = 0;
  bool complained_ = false;
  std::vector<std::uint64_t> turns_;  // the iteration counts at the last watchdog reset
};

}  // namespace esc::app
