#include "esc/monitor/load_meter.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "esc/monitor/chart_data.h"
#include "esc/obs/short_histogram.h"

namespace esc::monitor {

namespace {

constexpr double kCpuUsPerPercent = 10'000;  // in one second

double if_reported(std::int64_t value) {
  return value < 0 ? NAN : static_cast<double>(value);
}

double per_second(std::int64_t before, std::int64_t now, std::int64_t elapsed_ms) {
  if (before < 0 || now < before || elapsed_ms <= 0) return NAN;
  return static_cast<double>(now - before) * 1000 / static_cast<double>(elapsed_ms);
}

Load gauges_of(const client::NodeReport& node, const std::vector<State::RaftGroup>& groups) {
  const wire::NodeStatusResponse& status = *node.status;
  Load load;
  load.values["memory_bytes"] = if_reported(status.memory_bytes);
  for (const auto& core : status.core_usage) load.values["connections"] += if_reported(core.connections);
  if (status.disk_bytes > 0) {
    load.values["disk_bytes"] = if_reported(status.disk_bytes);
    load.values["disk_free_bytes"] = if_reported(status.disk_free_bytes);
    load.values["disk_used_bytes"] = if_reported(status.disk_bytes - status.disk_free_bytes);
  }
  std::int64_t behind_ms = 0;
  for (const State::RaftGroup& group : groups) {
    const auto reported = group.behind_ms.find(node.id);
    if (reported != group.behind_ms.end()) behind_ms = std::max(behind_ms, reported->second);
  }
  load.values["behind_ms"] = if_reported(behind_ms);
  return load;
}

}  // namespace

double Load::of(std::string_view series) const {
  const auto found = values.find(series);
  return found == values.end() ? NAN : found->second;
}

Json Load::json() const {
  Json all = Json::object();
  for (const Series& series : kNodeSeries) all[std::string(series.name)] = measured_json(of(series.name));
  return all;
}

LoadMeter::Totals LoadMeter::Totals::of(const wire::NodeStatusResponse& status) {
  Totals totals{.uptime_ms = status.uptime_ms,
                .records = status.produced_records,
                .bytes_in = status.produced_bytes,
                .bytes_out = status.fetched_bytes,
                .cpu_us = status.cpu_us,
                .waits = {status.produce_waits.begin(), status.produce_waits.end()}};
  for (const auto& core : status.core_usage) totals.core_cpu_us.push_back(core.cpu_us);
  return totals;
}

void LoadMeter::Totals::add_rates_since(const Totals& before, Load& load) const {
  const std::int64_t elapsed_ms = uptime_ms - before.uptime_ms;
  if (elapsed_ms <= 0 || core_cpu_us.size() != before.core_cpu_us.size()) return;  // the node has restarted
  load.values["events_per_second"] = per_second(before.records, records, elapsed_ms);
  load.values["bytes_in_per_second"] = per_second(before.bytes_in, bytes_in, elapsed_ms);
  load.values["bytes_out_per_second"] = per_second(before.bytes_out, bytes_out, elapsed_ms);
  load.values["cpu_percent"] = per_second(before.cpu_us, cpu_us, elapsed_ms) / kCpuUsPerPercent;
  load.values["p50_ms"] = if_reported(obs::percentile_between(before.waits, waits, 50)) / kMillisecond;
  load.values["p99_ms"] = if_reported(obs::percentile_between(before.waits, waits, 99)) / kMillisecond;
  for (std::size_t i = 0; i < core_cpu_us.size(); ++i)
    load.core_percent.push_back(per_second(before.core_cpu_us[i], core_cpu_us[i], elapsed_ms) /
                                kCpuUsPerPercent);
}

void LoadMeter::update(const std::vector<client::NodeReport>& nodes,
                       const std::vector<State::RaftGroup>& groups) {
  const auto before = std::exchange(totals_, {});
  nodes_.clear();
  for (const client::NodeReport& report : nodes) {
    if (report.status == nullptr) continue;
    const Totals& totals = totals_[report.id] = Totals::of(*report.status);
    Load& load = nodes_[report.id] = gauges_of(report, groups);
    if (const auto found = before.find(report.id); found != before.end())
      totals.add_rates_since(found->second, load);
  }
  cluster_ = {};
  for (const Series& series : kNodeSeries) {
    std::vector<double> values;
    for (const auto& [id, load] : nodes_) values.push_back(load.of(series.name));
    cluster_.values[series.name] = aggregate(values, series.over_nodes);
  }
}

Load LoadMeter::node(std::int32_t id) const {
  const auto found = nodes_.find(id);
  return found == nodes_.end() ? Load() : found->second;
}

}  // namespace esc::monitor
