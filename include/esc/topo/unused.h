// Explains which parts of the machine a plan leaves idle, for `escd --print-plan` and `escd doctor`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/topo/placement.h"

namespace esc::topo {

struct UnusedPart {
  std::string kind;  // a stable name for scripts, such as "cpuset"
  CpuSet cpus{};     // empty if no particular CPUs are affected
  std::string cause;
  std::string fix;
  bool by_design = false;  // the recommended configuration also leaves this part idle
};

struct RaftGroupCount {
  std::uint32_t actual = 0;
  std::uint32_t recommended_max = kCoresMax;
};

// `plan` must be the result of plan_placement() for `topology` and `request`.
[[nodiscard]] std::vector<UnusedPart> find_unused(const Topology& topology, const PlacementRequest& request,
                                                  const Plan& plan, RaftGroupCount raft_groups);

// Formats the parts as a section that follows format_plan().
[[nodiscard]] std::string format_unused(const std::vector<UnusedPart>& parts);
// Formats the parts as a JSON member for the argument `more` of format_plan_json().
[[nodiscard]] std::string format_unused_json(const std::vector<UnusedPart>& parts);

}  // namespace esc::topo
