// What the service manager is told, sd_notify(3): that the node serves, what it does, and that its cores
// turn.
//
// Without a service manager nothing happens. Threading: the main thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "esc/base/units.h"

namespace esc::app {

class ServiceManager {
 public:
  ServiceManager();

  // "READY=1", "STATUS=...", several with a newline between them.
  void notify(std::string_view state) const;

  // Keeps the manager's watchdog quiet (WatchdogSec=) as long as every core goes on: `turns` counts the turns
  // of each. To be called again and again. False, once, when some core stands still for half of the time
  // after which the manager ends the process.
  [[nodiscard]] bool watch(Nanos now, const std::vector<std::uint64_t>& turns);

 private:
  std::string socket_;  // empty: no service manager
  Nanos watchdog_ = 0;  // 0: it does not watch
  Nanos reported_at_ = 0;
  bool complained_ = false;
  std::vector<std::uint64_t> turns_;  // when it was told last
};

}  // namespace esc::app
