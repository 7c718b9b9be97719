// Divides the file descriptor limit between connections and files, so that clients cannot use up the
// descriptors that storage needs.
#pragma once

#include <cstdint>

namespace esc::host {

// Raises RLIMIT_NOFILE to the hard limit, and returns the limit in effect.
[[nodiscard]] std::uint64_t raise_descriptor_limit();

// Returns the connection limit per data core, which is at most `wanted`. Reserves enough descriptors for each
// core's cache of open files, but never more than half of `descriptors`.
[[nodiscard]] std::uint32_t connections_of_core(std::uint64_t descriptors, std::uint32_t cores,
                                                std::uint32_t files_per_core, std::uint32_t wanted);

}  // namespace esc::host
