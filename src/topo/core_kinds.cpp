#include "core_kinds.h"

#include <algorithm>
#include <charconv>
#include <map>

#include "files.h"

namespace esc::topo {
namespace {

// A CPU is slow below this percentage of the highest capacity. Smaller differences are only differences in
// clock speed.
constexpr std::uint64_t kSlowPercent = 80;

}  // namespace

CpuSet read_slow_cpus(const std::string& root, const CpuSet& online) {
  // Intel: each kind of core has a performance counter unit of its own.
  if (const CpuSet slow = read_cpu_list(root + "/sys/devices/cpu_atom/cpus") & online;
      slow != online && !slow.empty())
    return slow;
  // Arm: Documentation/ABI/testing/sysfs-devices-system-cpu, cpu_capacity.
  std::map<std::uint32_t, std::uint64_t> capacities;
  std::uint64_t most = 0;
  for (const std::uint32_t cpu : online.to_vector()) {
    const auto text = read_text(root + "/sys/devices/system/cpu/cpu" + std::to_string(cpu) + "/cpu_capacity");
    if (!text) continue;
    std::uint64_t capacity = 0;
    std::from_chars(text->data(), text->data() + text->size(), capacity);
    capacities[cpu] = capacity;
    most = std::max(most, capacity);
  }
  CpuSet slow;
  for (const auto& [cpu, capacity] : capacities) {
    if (capacity * 100 < most * kSlowPercent) slow.add(cpu);
  }
  return slow;
}

}  // namespace esc::topo
