#include "esc/host/descriptors.h"

#include <sys/resource.h>

#include <algorithm>
#include <limits>

namespace esc::host {

std::uint64_t raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return std::numeric_limits<std::uint64_t>::max();
  const rlim_t before = limit.rlim_cur;
  limit.rlim_cur = limit.rlim_max;
  return ::setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_max : before;
}

std::uint32_t connections_of_core(std::uint64_t descriptors, std::uint32_t cores,
                                  std::uint32_t files_per_core, std::uint32_t wanted) {
  constexpr std::uint64_t kOthers = 256;  // WAL files, checkpoints, listeners and peer connections
  const std::uint64_t files = std::uint64_t{files_per_core} * cores + kOthers;
  const std::uint64_t left = descriptors - std::min(descriptors / 2, files);
  return static_cast<std::uint32_t>(std::clamp<std::uint64_t>(left / cores, 1, wanted));
}

}  // namespace esc::host
