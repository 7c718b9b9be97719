// Compares the machine with a node's requirements. Each finding has a description and a suggested fix.
//
// The node logs the problems at every start, and `escd doctor` prints all findings.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "esc/host/finding.h"
#include "esc/host/machine_facts.h"

namespace esc::host {

// The values of tuning.io_backend.
enum class IoChoice : std::uint8_t { automatic, io_uring, epoll };

// The resources that a node's configuration needs.
struct Requirements {
  std::uint32_t cores = 1;
  std::uint32_t raft_groups = 1;
  std::uint64_t wal_bytes_per_raft_group = 0;
  std::uint32_t connections_per_core = 1;
  std::uint32_t files_per_core = 0;
  std::uint64_t locked_bytes = 0;
  std::uint64_t memory_bytes = 0;
  IoChoice io_backend = IoChoice::automatic;
  bool allows_volatile_storage = false;
};

// Returns one finding for each requirement. The function reads nothing but its arguments.
[[nodiscard]] std::vector<Finding> evaluate_machine(const Requirements& needs, const MachineFacts& facts);
[[nodiscard]] bool uses_epoll(IoChoice choice, std::string_view io_uring_error);
[[nodiscard]] Finding evaluate_clock(ClockState clock);

}  // namespace esc::host
