// The series of the history: their names, and how their values are combined.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "esc/ops/history.h"

namespace esc::monitor {

enum class Aggregation : std::uint8_t { mean, largest, smallest, sum };
// Ignores NaN. Returns NaN if there is no other value.
[[nodiscard]] double aggregate(std::span<const double> values, Aggregation aggregation);

struct Series {
  std::string_view name;
  Aggregation over_time;
  Aggregation over_nodes = Aggregation::sum;
};
// The cluster has these series and kLagSeries. Disks are not summed, because they hold replicas.
inline constexpr Series kNodeSeries[] = {{"events_per_second", Aggregation::mean},
                                         {"bytes_in_per_second", Aggregation::mean},
                                         {"bytes_out_per_second", Aggregation::mean},
                                         {"p50_ms", Aggregation::mean, Aggregation::largest},
                                         {"p99_ms", Aggregation::largest, Aggregation::largest},
                                         {"cpu_percent", Aggregation::mean},
                                         {"memory_bytes", Aggregation::largest},
                                         {"connections", Aggregation::largest},
                                         {"disk_bytes", Aggregation::largest, Aggregation::smallest},
                                         {"disk_free_bytes", Aggregation::smallest, Aggregation::smallest},
                                         {"disk_used_bytes", Aggregation::largest, Aggregation::largest},
                                         {"behind_ms", Aggregation::largest, Aggregation::largest}};
inline constexpr Series kLagSeries[] = {{"lag_events", Aggregation::largest},
                                        {"lag_ms", Aggregation::largest}};
inline constexpr Series kTopicSeries[] = {{"events_per_second", Aggregation::mean},
                                          {"bytes", Aggregation::largest}};

// These functions return the name under which the history stores the series `what`.
[[nodiscard]] std::string node_series(std::int32_t node, std::string_view what);
[[nodiscard]] std::string group_series(std::string_view group, std::string_view what);
[[nodiscard]] std::string topic_series(std::string_view topic, std::string_view what);

// The kinds of History::Mark: a leader was elected, a node stopped responding, or a node returned.
inline constexpr std::int32_t kMarkElection = 1;
inline constexpr std::int32_t kMarkLost = 2;
inline constexpr std::int32_t kMarkBack = 3;

struct Measurement {
  std::string name;
  double value = 0;
  Aggregation over_time = Aggregation::largest;
  bool for_a_day = true;  // false keeps the value only for an hour
};
// Stores the measurements for a tick, and updates the values of the tick's minute.
void record_tick(ops::History& history, std::int64_t tick, const std::vector<Measurement>& measurements);

// Returns the series of the cluster and of these nodes as JSON, for a debug bundle. The members `hour` and
// `day` have the format of /api/history.
[[nodiscard]] std::string history_document(const ops::History& history, std::span<const std::int32_t> nodes);

}  // namespace esc::monitor
