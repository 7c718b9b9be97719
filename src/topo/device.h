// Finds the NUMA node of the disk that holds a directory, or of the interface that has an IP address.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace esc::topo {

// These return nullopt if the device is virtual, the machine has only one NUMA node, or the kernel reports
// none.
[[nodiscard]] std::optional<std::uint32_t> numa_node_of_directory(const std::string& root,
                                                                  const std::string& directory);
[[nodiscard]] std::optional<std::uint32_t> numa_node_of_address(const std::string& root,
                                                                const std::string& address);

// Returns the NUMA node of the block device `major:minor`. For device-mapper and md devices, it uses the
// first member that has one.
[[nodiscard]] std::optional<std::uint32_t> numa_node_of_block_device(const std::string& root,
                                                                     const std::string& major_minor);

}  // namespace esc::topo
