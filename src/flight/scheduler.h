// Reads how long threads have waited for a CPU. See proc(5) and the kernel's scheduler statistics.
#pragma once

#include <cstdint>
#include <istream>
#include <map>
#include <optional>

#include "esc/base/units.h"

namespace esc::flight {

// The run queue wait of the thread that constructs the object. Any one thread may read it.
class RunQueueWait {
 public:
  RunQueueWait();
  ~RunQueueWait();
  RunQueueWait(const RunQueueWait&) = delete;
  RunQueueWait& operator=(const RunQueueWait&) = delete;

  // Returns the sum of the waits that have ended since the last call, or 0 if the kernel does not report it.
  Nanos take();

 private:
  int file_;
  Nanos total_ = 0;
};

// The time for which the hypervisor has withheld each CPU.
class StealTimes {
 public:
  // `stat` has the contents of /proc/stat.
  void update(std::istream& stat);
  // Returns the time between the last two updates. Without `cpu`, it returns the mean of all CPUs.
  [[nodiscard]] Nanos of(std::optional<std::uint32_t> cpu) const;

 private:
  struct Cpu {
    Nanos total = 0;
    Nanos recent = 0;
  };
  std::map<std::uint32_t, Cpu> cpus_;
};

}  // namespace esc::flight
