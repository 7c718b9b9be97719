#include "esc/topo/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "esc/base/assert.h"

namespace esc::topo {
namespace {

// With at least this many physical cores, one is reserved for housekeeping, kernel I/O workers and
// interrupts. With two data cores on two CPUs, disk completions wait for a data core, which doubles the CPU
// time per record and causes most of the tail latency.
constexpr std::size_t kPhysicalCoresWithRoomMin = 2;
// With at least this many physical cores, each NUMA node reserves cores in proportion to its size.
constexpr std::size_t kLargeMachineCoresMin = 16;

// Explains why the requested CPUs cannot be used. Returns an empty string if they can.
std::string why_unusable(const Topology& topology, const CpuSet& wanted) {
  const CpuSet missing = wanted - topology.allowed();
  if (missing.empty()) return {};
  const CpuSet offline = missing - topology.online;
  const CpuSet outside_cgroup = (missing - offline) - topology.cgroup_cpus;
  const CpuSet outside_affinity = missing - offline - outside_cgroup;
  std::string why;
  const auto add = [&why](const CpuSet& set, std::string_view what) {
    if (!set.empty()) why += fmt::format("{}CPU {} {}", why.empty() ? "" : ", ", set.to_string(), what);
  };
  add(offline, "does not exist or is offline");
  add(outside_cgroup, "is outside of the cgroup's cpuset (cpuset.cpus)");
  add(outside_affinity, "is excluded by the process affinity (taskset)");
  return why;
}

// Holds the inputs and intermediate results of one plan_placement() call.
class Planner {
 public:
  Planner(const Topology& topology, const PlacementRequest& request)
      : topology_(topology),
        request_(request),
        allowed_(topology.allowed()),
        interrupted_(topology.with_siblings(topology.fixed_interrupt_cpus())) {}

  Result<Plan> run() {
    if (auto status = check_request(); !status) return std::unexpected(status.error());
    decide_core_count();
    if (auto status = decide_pinning(); !status) return std::unexpected(status.error());
    if (auto status = decide_idle(); !status) return std::unexpected(status.error());
    if (plan_.pin == PinMode::off) {
      place_unpinned();
    } else {
      place_pinned();
    }
    place_housekeeping();
    place_io_workers();
    decide_side_threads();
    explain_quota();
    return std::move(plan_);
  }

 private:
  Status check_request();
  void decide_core_count();
  void reserve_housekeeping_cores();
  Status decide_pinning();
  Status decide_idle();
  void place_unpinned();
  void place_pinned();
  void place_housekeeping();
  void place_io_workers();
  void decide_side_threads();
  void explain_quota();
  void explain_pinned(const std::vector<Cpu>& chosen);

  [[nodiscard]] CpuSet candidates() const;
  [[nodiscard]] std::uint32_t home_node(const CpuSet& set) const;
  [[nodiscard]] std::vector<Cpu> choose(const CpuSet& set, std::size_t count) const;
  void reason(std::string sentence) { plan_.reasons.push_back(std::move(sentence)); }
  void warn(std::string sentence) { plan_.warnings.push_back(std::move(sentence)); }

  const Topology& topology_;
  const PlacementRequest& request_;
  const CpuSet allowed_;
  const CpuSet interrupted_;  // the physical cores that serve interrupts that cannot be moved
  std::uint32_t cores_ = 0;
  CpuSet reserved_;  // the result of reserve_housekeeping_cores()
  Plan plan_;
};

Status Planner::check_request() {
  if (allowed_.empty()) {
    return fail(Errc::invalid_argument,
                "no CPU is allowed: widen the affinity mask (taskset) or the cgroup's cpuset");
  }
  if (request_.cores > kCoresMax) {
    return fail(Errc::invalid_argument, fmt::format("cores = {} exceeds the limit of {} data cores per node",
                                                    request_.cores, kCoresMax));
  }
  if (auto why = why_unusable(topology_, request_.cpu_list); !why.empty()) {
    return fail(Errc::invalid_argument,
                fmt::format("cpu_list = {}: {}; the allowed CPUs are {}", request_.cpu_list.to_string(), why,
                            allowed_.to_string()));
  }
  if (auto why = why_unusable(topology_, request_.housekeeping_cpus); !why.empty()) {
    return fail(Errc::invalid_argument,
                fmt::format("housekeeping_cpu_list = {}: {}; the allowed CPUs are {}",
                            request_.housekeeping_cpus.to_string(), why, allowed_.to_string()));
  }
  const std::size_t listed = request_.cpu_list.count();
  if (listed > 0 && request_.cores > listed) {
    return fail(
        Errc::invalid_argument,
        fmt::format("cores = {} but cpu_list = {} names only {}: list one CPU per data core, or lower cores",
                    request_.cores, request_.cpu_list.to_string(), listed));
  }
  if (listed > kCoresMax && request_.cores == 0) {
    return fail(
        Errc::invalid_argument,
        fmt::format("cpu_list names {} CPUs; one node runs at most {} data cores", listed, kCoresMax));
  }
  if (listed > 0 && request_.pin == PinMode::off) {
    return fail(Errc::invalid_argument,
                "cpu_list is set but pin = \"off\": set pin to \"prefer\" or \"require\", or "
                "remove cpu_list");
  }
  return {};
}

void Planner::decide_core_count() {
  if (request_.cores > 0) {
    cores_ = request_.cores;
    reason(fmt::format("{} data core{} as configured.", cores_, cores_ == 1 ? "" : "s"));
    return;
  }
  if (!request_.cpu_list.empty()) {
    cores_ = static_cast<std::uint32_t>(request_.cpu_list.count());
    reason(fmt::format("{} data core{}: one per CPU of cpu_list.", cores_, cores_ == 1 ? "" : "s"));
    return;
  }
  const CpuSet isolated = candidates() & topology_.isolated;
  std::size_t count = 0;
  if (!isolated.empty()) {
    count = topology_.physical_cores(isolated);
    reason(
        fmt::format("Automatic: one data core per isolated physical core (CPUs {}).", isolated.to_string()));
  } else {
    const std::size_t physical = topology_.physical_cores(candidates());
    const bool slow_ones_help = !(allowed_ - candidates()).empty();
    const bool room =
        physical >= kPhysicalCoresWithRoomMin && request_.housekeeping_cpus.empty() && !slow_ones_help;
    if (room && physical >= kLargeMachineCoresMin) reserve_housekeeping_cores();
    const std::size_t spare = room ? std::max<std::size_t>(topology_.physical_cores(reserved_), 1) : 0;
    count = physical - spare;
    const std::string reserved = fmt::format(", and {} reserved for housekeeping",
                                             spare == 1 ? "one is" : fmt::format("{} are", spare));
    reason(fmt::format("Automatic: {} physical core{} allowed{}.", physical, physical == 1 ? " is" : "s are",
                       room ? reserved : ""));
  }
  if (topology_.quota) {
    const auto whole = static_cast<std::size_t>(std::max(1.0, topology_.quota->cpus()));
    if (whole < count) {
      count = whole;
      reason(fmt::format("Automatic: {} data core{} because the CPU quota is {:.2f} CPUs.", count,
                         count == 1 ? "" : "s", topology_.quota->cpus()));
    }
  }
  cores_ = static_cast<std::uint32_t>(std::clamp<std::size_t>(count, 1, kCoresMax));
}

// Reserves physical cores of each NUMA node: that of CPU 0, then those with interrupts that cannot be moved,
// and then the first ones.
void Planner::reserve_housekeeping_cores() {
  for (const std::uint32_t node : topology_.numa_nodes) {
    const CpuSet cpus = allowed_ & topology_.cpus_of_node(node);
    const std::size_t count =
        (topology_.physical_cores(cpus) + kCoresPerHousekeepingCore / 2) / kCoresPerHousekeepingCore;
    for (std::size_t i = 0; i < count; ++i) {
      const CpuSet left = cpus - reserved_;
      const CpuSet preferred = left & (interrupted_ | CpuSet{0});
      reserved_ = reserved_ | topology_.with_siblings({(preferred.empty() ? left : preferred).first()});
    }
  }
}

// Returns the CPUs to which a data core may be pinned.
CpuSet Planner::candidates() const {
  if (!request_.cpu_list.empty()) return request_.cpu_list;
  const CpuSet rest = allowed_ - request_.housekeeping_cpus - reserved_;
  const CpuSet all = rest.empty() ? allowed_ : rest;
  // One slow core would delay all others. `cores_` is 0 until the core count is decided.
  const CpuSet fast = all - topology_.slow;
  return fast.empty() || fast.count() < cores_ ? all : fast;
}

Status Planner::decide_pinning() {
  plan_.pin = request_.pin;
  const CpuSet usable = candidates();
  if (request_.pin == PinMode::off || cores_ <= usable.count()) return {};
  if (request_.pin == PinMode::require) {
    return fail(
        Errc::invalid_argument,
        fmt::format(
            "cores = {} cannot be pinned: only {} CPU{} allowed for data cores ({}); lower cores to {}, "
            "set pin = \"prefer\", or widen the affinity mask or the cgroup's cpuset",
            cores_, usable.count(), usable.count() == 1 ? " is" : "s are", usable.to_string(),
            usable.count()));
  }
  plan_.pin = PinMode::off;
  warn(fmt::format("Not pinned: {} data cores share {} CPU{} ({}); lower cores to {} for steady latency.",
                   cores_, usable.count(), usable.count() == 1 ? "" : "s", usable.to_string(),
                   usable.count()));
  return {};
}

Status Planner::decide_idle() {
  plan_.idle = request_.idle;
  if (topology_.quota && request_.idle == IdleStrategy::spin) {
    return fail(
        Errc::invalid_argument,
        fmt::format(
            "idle = \"spin\" under a CPU quota of {:.2f} CPUs (cpu.max {} {}): polling would use up the "
            "quota and the kernel would stop every core for the rest of each period; set idle = "
            "\"park\", or remove the quota",
            topology_.quota->cpus(), topology_.quota->quota_us, topology_.quota->period_us));
  }
  if (topology_.quota && request_.idle == IdleStrategy::adaptive) {
    plan_.idle = IdleStrategy::park;
    reason("Idle cores park instead of polling: the cgroup has a CPU quota.");
  }
  if (request_.idle == IdleStrategy::spin && plan_.pin == PinMode::off) {
    return fail(
        Errc::invalid_argument,
        fmt::format("idle = \"spin\" needs one CPU per data core, but the {} data core{} not pinned (pin = "
                    "\"{}\", {} CPUs allowed); set pin = \"require\" with at most {} cores, or idle = "
                    "\"adaptive\"",
                    cores_, cores_ == 1 ? " is" : "s are", to_string(request_.pin), candidates().count(),
                    candidates().count()));
  }
  return {};
}

void Planner::place_unpinned() {
  // The scheduler never moves a task onto or off an isolated CPU, so a floating core must not start there.
  const CpuSet balanced = allowed_ - topology_.isolated - request_.housekeeping_cpus;
  const CpuSet floating = balanced.empty() ? allowed_ : balanced;
  plan_.data_cpus = floating;
  const std::uint32_t node = topology_.find(floating.first())->numa_node;
  for (std::uint32_t core = 0; core < cores_; ++core) {
    plan_.cores.push_back({.core = core, .numa_node = node});
  }
  reason(fmt::format("Data cores run on any of CPUs {} because pinning is off.", floating.to_string()));
  if (request_.pin == PinMode::off && cores_ > floating.count()) {
    warn(fmt::format("{} data cores compete for {} CPU{}; lower cores to {}.", cores_, floating.count(),
                     floating.count() == 1 ? "" : "s", floating.count()));
  }
}

// Returns the preferred NUMA node, which is that of the WAL disk, the data disk or the network card, in this
// order. The fallback is the lowest node with enough physical cores, which keeps traffic between cores on one
// socket.
std::uint32_t Planner::home_node(const CpuSet& set) const {
  std::map<std::uint32_t, CpuSet> by_node;
  for (const Cpu& cpu : topology_.cpus) {
    if (set.contains(cpu.id)) by_node[cpu.numa_node].add(cpu.id);
  }
  for (const auto& preferred : {topology_.wal_numa_node, topology_.data_numa_node, topology_.nic_numa_node}) {
    if (preferred && by_node.contains(*preferred)) return *preferred;
  }
  for (const auto& [node, cpus] : by_node) {
    if (topology_.physical_cores(cpus) >= cores_) return node;
  }
  return by_node.begin()->first;
}

// Returns the best `count` CPUs of `set`, best first. In order of priority, a CPU should be isolated, be
// fast, have its own physical core, be on the preferred NUMA node, avoid interrupts that cannot be moved,
// avoid CPU 0's physical core (which serves timers and interrupts), share an L3 cache, and have a low number.
std::vector<Cpu> Planner::choose(const CpuSet& set, std::size_t count) const {
  const std::uint32_t home = home_node(set);
  const Cpu* cpu0 = topology_.find(0);
  std::map<std::pair<bool, std::uint32_t>, std::uint32_t> seen;  // (isolated, physical core) -> CPUs so far
  std::vector<
      std::pair<std::tuple<bool, bool, std::uint32_t, bool, bool, bool, std::uint32_t, std::uint32_t>, Cpu>>
      ranked;
  for (const Cpu& cpu : topology_.cpus) {
    if (!set.contains(cpu.id)) continue;
    const bool isolated = topology_.isolated.contains(cpu.id);
    const std::uint32_t sibling_rank = seen[{isolated, cpu.physical_core}]++;
    const bool beside_cpu0 = cpu0 != nullptr && cpu.physical_core == cpu0->physical_core;
    ranked.push_back({{!isolated, topology_.slow.contains(cpu.id), sibling_rank, cpu.numa_node != home,
                       interrupted_.contains(cpu.id), beside_cpu0, cpu.l3_group, cpu.id},
                      cpu});
  }
  std::ranges::sort(ranked, {}, [](const auto& entry) { return entry.first; });
  std::vector<Cpu> chosen;
  for (const auto& entry : ranked) {
    if (chosen.size() < count) chosen.push_back(entry.second);
  }
  return chosen;
}

void Planner::place_pinned() {
  std::vector<Cpu> chosen = choose(candidates(), cores_);
  ESC_ASSERT(chosen.size() == cores_);
  // Adjacent data cores get adjacent CPUs.
  std::ranges::sort(chosen, {},
                    [](const Cpu& cpu) { return std::tuple(cpu.numa_node, cpu.l3_group, cpu.id); });
  // Raft groups occupy the first data cores, so those belong on the preferred NUMA node.
  if (!reserved_.empty()) {
    const std::uint32_t home = home_node(candidates());
    const auto first = std::ranges::find(chosen, home, &Cpu::numa_node);
    std::rotate(chosen.begin(), first, chosen.end());
  }
  std::map<std::uint32_t, std::uint32_t> users;  // physical core -> data cores on it
  for (const Cpu& cpu : chosen) ++users[cpu.physical_core];
  for (const Cpu& cpu : chosen) {
    plan_.cores.push_back({.core = static_cast<std::uint32_t>(plan_.cores.size()),
                           .pinned = true,
                           .cpu = cpu.id,
                           .numa_node = cpu.numa_node,
                           .shares_physical_core = users[cpu.physical_core] > 1,
                           .isolated = topology_.isolated.contains(cpu.id)});
    plan_.data_cpus.add(cpu.id);
  }
  explain_pinned(chosen);
  if (const CpuSet avoided = topology_.fixed_interrupt_cpus() - plan_.data_cpus; !avoided.empty())
    reason(fmt::format("CPUs {} serve interrupts that cannot be moved, and run no data core.",
                       avoided.to_string()));
}

void Planner::explain_pinned(const std::vector<Cpu>& chosen) {
  const CpuSet isolated = plan_.data_cpus & topology_.isolated;
  const CpuSet exposed = plan_.data_cpus - topology_.isolated;
  if (!request_.cpu_list.empty()) {
    reason(fmt::format("Data cores are pinned to CPUs {} of cpu_list.", plan_.data_cpus.to_string()));
  } else {
    reason(fmt::format("Data cores are pinned to CPUs {}.", plan_.data_cpus.to_string()));
  }
  const CpuSet slow = plan_.data_cpus & topology_.slow;
  if (!slow.empty() && slow != plan_.data_cpus) {
    warn(fmt::format(
        "CPUs {} are slow cores of a hybrid processor and delay the other data cores; lower cores to {}.",
        slow.to_string(), (plan_.data_cpus - slow).count()));
  } else if (!topology_.slow.empty() && slow.empty()) {
    reason(fmt::format("The slow cores of this hybrid processor (CPUs {}) run no data core.",
                       topology_.slow.to_string()));
  }
  if (!isolated.empty()) reason(fmt::format("CPUs {} are isolated from other tasks.", isolated.to_string()));
  if (!isolated.empty() && !exposed.empty()) {
    warn(fmt::format("CPUs {} are not isolated: {} data cores do not fit on the isolated CPUs {}.",
                     exposed.to_string(), cores_, (topology_.isolated & allowed_).to_string()));
  }
  if (std::ranges::any_of(plan_.cores, &CorePlacement::shares_physical_core)) {
    warn(
        fmt::format("Some data cores share a physical core with another one (SMT): {} data cores, {} "
                    "physical cores. The second thread adds about 25% throughput and increases tail latency.",
                    cores_, topology_.physical_cores(plan_.data_cpus)));
  }
  const CpuSet not_quiet = plan_.data_cpus - topology_.nohz_full;
  if (plan_.idle == IdleStrategy::spin && !topology_.nohz_full.empty() && !not_quiet.empty()) {
    warn(fmt::format("CPUs {} spin but are not in nohz_full: the timer tick interrupts them.",
                     not_quiet.to_string()));
  }
  std::set<std::uint32_t> nodes;
  for (const Cpu& cpu : chosen) nodes.insert(cpu.numa_node);
  if (topology_.numa_nodes.size() > 1) {
    reason(fmt::format("The preferred NUMA node is {} (the machine has {}).", home_node(candidates()),
                       topology_.numa_nodes.size()));
  }
  if (nodes.size() > 1 && reserved_.empty())  // an automatic plan of a large machine spans nodes by design
    warn(fmt::format("Data cores span {} NUMA nodes, which slows down messages between them.", nodes.size()));
  const std::pair<std::string_view, std::optional<std::uint32_t>> devices[] = {
      {"WAL device", topology_.wal_numa_node},
      {"data device", topology_.data_numa_node},
      {"network interface", topology_.nic_numa_node}};
  for (const auto& [what, node] : devices) {
    if (!node || topology_.numa_nodes.size() < 2) continue;
    if (nodes.contains(*node)) {
      reason(fmt::format("The {} is on NUMA node {}.", what, *node));
    } else {
      warn(fmt::format("The {} is on NUMA node {}, which has no data core.", what, *node));
    }
  }
}

void Planner::place_housekeeping() {
  const CpuSet pinned = plan_.pin == PinMode::off ? CpuSet{} : plan_.data_cpus;
  if (!request_.housekeeping_cpus.empty()) {
    plan_.housekeeping_cpus = request_.housekeeping_cpus;
    const CpuSet shared = pinned & plan_.housekeeping_cpus;
    if (!shared.empty()) {
      warn(fmt::format(
          "CPU {} runs a data core and housekeeping; remove it from housekeeping_cpu_list or cpu_list.",
          shared.to_string()));
    }
  } else {
    // Prefer free physical cores, then SMT siblings of data cores, unused isolated CPUs and shared CPUs.
    const CpuSet balanced = allowed_ - topology_.isolated;
    for (const CpuSet& set : {balanced - topology_.with_siblings(pinned), balanced - pinned,
                              allowed_ - pinned, balanced, allowed_}) {
      if (set.empty()) continue;
      plan_.housekeeping_cpus = set;
      break;
    }
    // Sharing is normal on a small machine and is harmful only if the data cores spin.
    if (pinned.intersects(plan_.housekeeping_cpus) && plan_.idle == IdleStrategy::spin) {
      warn(
          fmt::format("No CPU is left for housekeeping and the kernel's io workers: on CPUs {} they compete "
                      "with data cores that "
                      "never sleep, which delays disk writes; lower cores by one.",
                      plan_.housekeeping_cpus.to_string()));
    }
  }
  reason(fmt::format("Housekeeping threads run on CPUs {}.", plan_.housekeeping_cpus.to_string()));
}

// Kernel workers copy from the memory of their data core, so they should run on its NUMA node.
void Planner::place_io_workers() {
  CpuSet near;
  for (const std::uint32_t node : topology_.numa_nodes) {
    const CpuSet cpus = topology_.cpus_of_node(node);
    if (cpus.intersects(plan_.data_cpus)) near = near | (cpus & plan_.housekeeping_cpus);
  }
  plan_.io_worker_cpus = near.empty() ? plan_.housekeeping_cpus : near;
  for (CorePlacement& core : plan_.cores) {
    // Only a node with reserved cores is known to have enough CPUs for its workers.
    const CpuSet local = plan_.io_worker_cpus & topology_.cpus_of_node(core.numa_node);
    core.io_worker_cpus = core.pinned && local.intersects(reserved_) ? local : plan_.io_worker_cpus;
  }
}

// Gives each pool one thread per physical core that the data cores leave free. If the data cores take all
// CPUs or the whole quota, the pools still grow with their number.
void Planner::decide_side_threads() {
  const auto beyond_data_cores = [this](std::size_t all) { return all - std::min<std::size_t>(all, cores_); };
  const std::size_t housekeeping = topology_.physical_cores(plan_.housekeeping_cpus);
  std::size_t spare =
      plan_.housekeeping_cpus.intersects(plan_.data_cpus)
          ? beyond_data_cores(topology_.physical_cores(plan_.housekeeping_cpus | plan_.data_cpus))
          : housekeeping;
  if (topology_.quota)
    spare = std::min(spare, beyond_data_cores(static_cast<std::size_t>(topology_.quota->cpus())));
  const auto wanted = std::max<std::size_t>({spare, cores_ / kCoresPerHousekeepingCore, 1});
  plan_.side_threads = static_cast<std::uint32_t>(std::min<std::size_t>({wanted, housekeeping, cores_}));
}

void Planner::explain_quota() {
  if (!topology_.quota) return;
  if (static_cast<double>(cores_) > topology_.quota->cpus()) {
    warn(fmt::format(
        "{} data core{} under a CPU quota of {:.2f} CPUs: under load the kernel stops all of them until the "
        "next period of {} us; raise cpu.max or lower cores.",
        cores_, cores_ == 1 ? "" : "s", topology_.quota->cpus(), topology_.quota->period_us));
  } else {
    reason(fmt::format("The CPU quota is {:.2f} CPUs.", topology_.quota->cpus()));
  }
}

}  // namespace

std::string_view to_string(PinMode mode) {
  switch (mode) {
    case PinMode::off: return "off";
    case PinMode::prefer: return "prefer";
    case PinMode::require: return "require";
  }
  ESC_UNREACHABLE("pin mode");
}

std::string_view to_string(IdleStrategy strategy) {
  switch (strategy) {
    case IdleStrategy::park: return "park";
    case IdleStrategy::adaptive: return "adaptive";
    case IdleStrategy::spin: return "spin";
  }
  ESC_UNREACHABLE("idle strategy");
}

Result<Plan> plan_placement(const Topology& topology, const PlacementRequest& request) {
  return Planner(topology, request).run();
}

}  // namespace esc::topo
