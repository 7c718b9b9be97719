// Reads a time range of the history in the JSON format of /api/history. It does not apply ACLs.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "esc/monitor/names.h"
#include "esc/monitor/series.h"

namespace esc::monitor {

// The data points are aligned, so their boundaries do not move between requests.
struct TimeAxis {
  WallMs begin = 0;
  std::int64_t step_ms = 0;
  std::int64_t points = 0;
  bool reads_ticks = false;

  // Covers the last `minutes` with a step of whole minutes.
  [[nodiscard]] static TimeAxis by_minute(std::int64_t minutes, std::int64_t points_max, WallMs now);
  // Uses a step of whole ticks for a range of up to an hour, and then ends with the last completed tick.
  [[nodiscard]] static TimeAxis finest(std::int64_t minutes, std::int64_t points_max, WallMs now);
};

// Returns the value with three decimals, or null for NaN.
[[nodiscard]] Json measured_json(double value);

class ChartData {
 public:
  ChartData(const ops::History& history, const TimeAxis& axis) : history_(history), axis_(axis) {}

  // Returns an object with the time axis and the marks.
  [[nodiscard]] Json frame() const;
  // Returns frame() with the series of the cluster and of these nodes.
  [[nodiscard]] Json cluster(std::span<const std::int32_t> nodes) const;
  [[nodiscard]] Json group(std::string_view name) const;
  [[nodiscard]] Json topic(std::string_view name) const;
  // Replaces with null each data point that may contain a measurement from `until` or earlier.
  void hide(Json& points, WallMs until = INT64_MAX) const;

 private:
  [[nodiscard]] Json read(std::span<const Series> all,
                          const std::function<std::string(std::string_view)>& stored_name) const;

  const ops::History& history_;
  const TimeAxis axis_;
};

}  // namespace esc::monitor
