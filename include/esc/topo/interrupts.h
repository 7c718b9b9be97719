// Reads from /proc/irq and /sys which CPUs serve the interrupts of devices.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/topo/cpu_set.h"

namespace esc::topo {

struct Interrupt {
  std::uint32_t number = 0;
  std::string name{};   // the names of its handlers, such as "nvme0q1"
  CpuSet allowed{};     // smp_affinity_list
  CpuSet effective{};   // the CPUs to which the kernel delivers it
  bool movable = true;  // false if the kernel manages its affinity
};

// Returns the interrupts that have a handler, by ascending number. `root` is the prefix for /sys and /proc.
[[nodiscard]] std::vector<Interrupt> read_interrupts(const std::string& root);
// Returns only the interrupts of the network cards, and of the disks that hold the directories.
[[nodiscard]] std::vector<Interrupt> read_io_interrupts(const std::string& root,
                                                        const std::vector<std::string>& directories);

}  // namespace esc::topo
