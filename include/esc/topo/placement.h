// Assigns data cores (the event loop threads) and housekeeping threads to CPUs, and explains the result.
//
// plan_placement() is a pure function, so tests can plan for any machine. read_topology() in topology.h
// describes the real machine. `escd --print-plan` prints the plan, and each core applies it at startup.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/topo/topology.h"

namespace esc::topo {

// The maximum number of data cores per node. The limit exists because the number of queues between cores
// grows quadratically with the number of cores.
inline constexpr std::uint32_t kCoresMax = 64;
// A large machine reserves one physical core in this many for kernel workers and side threads.
inline constexpr std::uint32_t kCoresPerHousekeepingCore = 8;

enum class PinMode : std::uint8_t {
  off,      // the kernel schedules the data cores over the allowed CPUs
  prefer,   // pins each data core if there are enough CPUs; otherwise warns and acts like `off`
  require,  // pins each data core to its own CPU, or fails to start
};

// The behavior of a data core after a loop iteration that found no work.
enum class IdleStrategy : std::uint8_t {
  park,      // sleep in io_uring_enter until a completion or a wake-up from another core
  adaptive,  // poll for a short time, yielding the CPU between polls, and then sleep like `park`
  spin,      // poll continuously; allowed only if the cores are pinned and the cgroup has no CPU quota
};

[[nodiscard]] std::string_view to_string(PinMode mode);
[[nodiscard]] std::string_view to_string(IdleStrategy strategy);

struct PlacementRequest {
  // The number of data cores. If it is 0, the plan has one data core for each physical core that is not
  // reserved for housekeeping threads.
  std::uint32_t cores = 0;
  PinMode pin = PinMode::prefer;
  IdleStrategy idle = IdleStrategy::adaptive;
  CpuSet cpu_list{};           // CPUs for the data cores; chosen automatically if empty
  CpuSet housekeeping_cpus{};  // CPUs for admin, metrics and I/O threads; chosen automatically if empty
};

struct CorePlacement {
  std::uint32_t core = 0;             // data core index, consecutive from 0
  bool pinned = false;                // if false, the core may run on any CPU in Plan::data_cpus
  std::uint32_t cpu = 0;              // meaningful when pinned
  std::uint32_t numa_node = 0;        // NUMA node of `cpu`, or of the first allowed CPU if not pinned
  bool shares_physical_core = false;  // an SMT sibling runs another data core
  bool isolated = false;              // the kernel keeps other tasks away (isolcpus)
  CpuSet io_worker_cpus{};            // this core's part of Plan::io_worker_cpus; never empty
};

struct Plan {
  PinMode pin = PinMode::off;  // the effective mode; `off` if `prefer` could not be satisfied
  IdleStrategy idle = IdleStrategy::park;
  std::vector<CorePlacement> cores;
  CpuSet data_cpus;          // all CPUs on which a data core may run
  CpuSet housekeeping_cpus;  // never empty; may overlap data_cpus on small machines
  // The CPUs for io_uring's kernel worker threads (IORING_REGISTER_IOWQ_AFF). The set is never empty.
  CpuSet io_worker_cpus;
  // The size of the thread pool for large compressed batches, and of the pool for TLS handshakes and password
  // checks. It never exceeds the number of data cores, which bounds the pools' memory.
  std::uint32_t side_threads = 1;
  std::vector<std::string> reasons;   // explanations of the plan, one sentence each
  std::vector<std::string> warnings;  // problems that do not prevent startup
};

// Computes the plan. An unsatisfiable request fails with Errc::invalid_argument and a message that gives the
// cause and the fix.
[[nodiscard]] Result<Plan> plan_placement(const Topology& topology, const PlacementRequest& request);

// Formats the plan as a table followed by the reasons and warnings. The text ends with a newline.
[[nodiscard]] std::string format_plan(const Topology& topology, const Plan& plan);
// Formats the plan as a JSON object with stable key names, followed by a newline. `more` holds additional
// JSON members, which are inserted into the object unchanged. Each of them must end with a comma.
[[nodiscard]] std::string format_plan_json(const Topology& topology, const Plan& plan,
                                           std::string_view more = {});

}  // namespace esc::topo
