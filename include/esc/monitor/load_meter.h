// Computes rates, latencies and resource usage from consecutive NodeStatus responses. It performs no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "esc/client/health.h"
#include "esc/monitor/state.h"

namespace esc::monitor {

// The load of a node or the cluster. An unknown value is NaN.
struct Load {
  std::map<std::string_view, double> values{};  // by the names in kNodeSeries
  std::vector<double> core_percent{};           // the CPU usage of each data core; empty if unknown

  [[nodiscard]] double of(std::string_view series) const;
  [[nodiscard]] Json json() const;  // has a member for each of kNodeSeries
};

class LoadMeter {
 public:
  void update(const std::vector<client::NodeReport>& nodes, const std::vector<State::RaftGroup>& groups);

  // These functions return the load between the last two updates.
  [[nodiscard]] const Load& cluster() const { return cluster_; }
  [[nodiscard]] Load node(std::int32_t id) const;

 private:
  // The totals since a node's startup. A total is -1 if it is unknown.
  struct Totals {
    std::int64_t uptime_ms = 0;
    std::int64_t records = -1;
    std::int64_t bytes_in = -1;
    std::int64_t bytes_out = -1;
    std::int64_t cpu_us = -1;
    std::vector<std::int64_t> waits{};
    std::vector<std::int64_t> core_cpu_us{};

    [[nodiscard]] static Totals of(const wire::NodeStatusResponse& status);
    void add_rates_since(const Totals& before, Load& load) const;
  };

  std::map<std::int32_t, Totals> totals_;
  std::map<std::int32_t, Load> nodes_;
  Load cluster_;
};

}  // namespace esc::monitor
