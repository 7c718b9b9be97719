// The sentence with which escd doctor, the server log and the cluster status describe the epoll backend.
#pragma once

#include <string_view>

namespace esc {

// perf/README.md has the measurements.
inline constexpr std::string_view kEpollCost =
    "Records are as durable as with io_uring, but expect about a quarter more latency, more CPU time and a "
    "lower peak throughput";

}  // namespace esc
