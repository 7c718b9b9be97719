// Accesses the settings that a reboot resets: files in /sys and /proc, and the mount option discard.
#pragma once

#include "esc/host/machine.h"
#include "esc/topo/cpu_set.h"

namespace esc::host {

[[nodiscard]] std::optional<std::string> read_kernel_value(const Machine& machine, const Location& location);
[[nodiscard]] Status write_kernel_value(const Machine& machine, const Location& location,
                                        const std::string& value);
// Explains the errno value with which the kernel has rejected the affinity of an interrupt.
[[nodiscard]] Status affinity_failure(int error);

struct Mount {
  std::string device;
  std::string point;
  std::string type;
  bool discard = false;
};
// Returns the mount that contains `directory`. If one device has nested mounts, the function returns the
// outermost one, so that the bind mounts in the sandbox of escd.service do not change the result.
[[nodiscard]] std::optional<Mount> find_mount(const Machine& machine, const std::string& directory);

// A CPU mask is hexadecimal, with a comma between words of 32 bits.
[[nodiscard]] std::optional<topo::CpuSet> parse_cpu_mask(std::string_view text);
[[nodiscard]] std::string format_cpu_mask(const topo::CpuSet& cpus);
// Returns the empty set for a malformed list.
[[nodiscard]] topo::CpuSet cpus_in(std::string_view list);
[[nodiscard]] std::vector<std::string> words_of(const std::string& text);

}  // namespace esc::host
