#include "node_inspector.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "esc/base/quantity.h"
#include "esc/monitor/series.h"

namespace esc::app {
namespace {

std::int64_t cpu_time_us(clockid_t clock) {
  timespec used{};
  if (::clock_gettime(clock, &used) != 0) return -1;
  return (Nanos{used.tv_sec} * kSecond + used.tv_nsec) / kMicrosecond;
}

// The second number of the file is the count of resident pages. See proc(5).
std::int64_t resident_bytes(int statm) {
  std::array<char, 128> buffer{};
  const ssize_t length = ::pread(statm, buffer.data(), buffer.size(), 0);
  if (length <= 0) return -1;
  std::string_view text(buffer.data(), static_cast<std::size_t>(length));
  text.remove_prefix(text.find(' ') + 1);
  const auto pages = parse_integer(text.substr(0, text.find(' ')));
  return pages ? *pages * ::sysconf(_SC_PAGESIZE) : -1;
}

std::int64_t usable_memory_bytes(std::uint64_t cgroup_bytes) {
  const auto physical = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  return static_cast<std::int64_t>(std::min(physical, cgroup_bytes));
}

}  // namespace

NodeInspector::NodeInspector(Sources sources)
    : sources_(std::move(sources)),
      statm_(::open("/proc/self/statm", O_RDONLY | O_CLOEXEC)),
      memory_limit_bytes_(usable_memory_bytes(sources_.cgroup_memory_bytes)) {}

NodeInspector::~NodeInspector() {
  if (statm_ >= 0) ::close(statm_);
}

void NodeInspector::describe_process(wire::NodeStatusResponse& response) const {
  response.cpu_us = cpu_time_us(CLOCK_PROCESS_CPUTIME_ID);
  response.memory_bytes = resident_bytes(statm_);
  response.memory_limit_bytes = memory_limit_bytes_;
  response.cpus =
      static_cast<std::int32_t>((sources_.plan.data_cpus | sources_.plan.housekeeping_cpus).count());
  response.console_listen = sources_.console_listen;
  response.console_tls = sources_.console_tls;
  response.uses_epoll = sources_.uses_epoll;
}

wire::NodeStatusResponse::Core NodeInspector::describe_core(CoreId core) const {
  const topo::CorePlacement& place = sources_.plan.cores[core.value()];
  return {.cpu = place.pinned ? static_cast<std::int32_t>(place.cpu) : -1,
          .numa_node = place.pinned ? static_cast<std::int32_t>(place.numa_node) : -1,
          .cpu_us = cpu_time_us(CLOCK_THREAD_CPUTIME_ID),
          .spins = sources_.plan.idle == topo::IdleStrategy::spin};
}

std::string NodeInspector::document(std::int32_t section, std::span<const std::int32_t> nodes) const {
  if (section == wire::status_section::kMetrics) return sources_.metrics_page().body;
  if (section == wire::status_section::kServerLog) return sources_.log.text();
  return sources_.history == nullptr ? "{}" : monitor::history_document(*sources_.history, nodes);
}

bool NodeInspector::reserve_report() const {
  constexpr std::uint32_t kPendingReportsMax = 8;
  if (pending_reports_.fetch_add(1) < kPendingReportsMax) return true;
  --pending_reports_;
  return false;
}

flight::Report NodeInspector::slow_requests(const flight::Query& query) const {
  flight::Report report = sources_.recorder.report(query);
  --pending_reports_;
  return report;
}

std::vector<flight::BudgetUse> NodeInspector::budgets() const {
  return sources_.recorder.budgets();
}

void NodeInspector::set_budgets(std::vector<flight::BudgetUse> budgets) const {
  sources_.recorder.set_budgets(std::move(budgets));
}

}  // namespace esc::app
