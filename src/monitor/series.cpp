#include "esc/monitor/series.h"

#include <fmt/format.h>

#include <cmath>

#include "esc/base/wall_clock.h"
#include "esc/monitor/chart_data.h"

namespace esc::monitor {

double aggregate(std::span<const double> values, Aggregation aggregation) {
  double result = NAN;
  double known = 0;
  for (const double value : values) {
    if (std::isnan(value)) continue;
    if (++known == 1) {
      result = value;
    } else if (aggregation == Aggregation::mean || aggregation == Aggregation::sum) {
      result += value;
    } else {
      result = aggregation == Aggregation::largest ? std::fmax(result, value) : std::fmin(result, value);
    }
  }
  return aggregation == Aggregation::mean && known > 0 ? result / known : result;
}

std::string node_series(std::int32_t node, std::string_view what) {
  return fmt::format("node {} {}", node, what);
}
std::string group_series(std::string_view group, std::string_view what) {
  return fmt::format("group {} {}", what, group);
}
std::string topic_series(std::string_view topic, std::string_view what) {
  return fmt::format("topic {} {}", what, topic);
}

void record_tick(ops::History& history, std::int64_t tick, const std::vector<Measurement>& measurements) {
  constexpr std::int64_t kTicks = ops::History::kTicksPerMinute;
  std::vector<ops::History::Number> numbers;
  for (const Measurement& one : measurements) numbers.push_back({one.name, one.value});
  history.record_recent(tick, numbers);
  numbers.clear();
  for (const Measurement& one : measurements) {
    if (!one.for_a_day) continue;
    const std::vector<double> of_minute = history.read_recent(one.name, tick - tick % kTicks, kTicks);
    numbers.push_back({one.name, aggregate(of_minute, one.over_time)});
  }
  history.record(tick / kTicks, numbers);
}

std::string history_document(const ops::History& history, std::span<const std::int32_t> nodes) {
  constexpr std::int64_t kDay = ops::History::kMinutes;
  Json json = Json::object();
  json["hour"] = ChartData(history, TimeAxis::finest(60, kDay, wall_ms())).cluster(nodes);
  json["day"] = ChartData(history, TimeAxis::finest(kDay, kDay, wall_ms())).cluster(nodes);
  return json::text_of(json);
}

}  // namespace esc::monitor
