#include "esc/ops/recent_history.h"

#include <algorithm>
#include <cmath>

namespace esc::ops {

void RecentHistory::record(std::int64_t tick, const std::string& name, double value) {
  if (tick < 0 || std::isnan(value)) return;
  if (series_.size() == kSeriesMax && !series_.contains(name))
    series_.erase(std::ranges::min_element(series_, {}, [](const auto& entry) { return entry.second.last; }));
  const auto [found, added] = series_.try_emplace(name);
  Series& series = found->second;
  if (added || tick < series.last) series.first = series.last = tick;  // the clock may have been set back
  for (std::int64_t skipped = std::max(series.last + 1, tick - kTicks); skipped < tick; ++skipped)
    series.values[static_cast<std::size_t>(skipped % kTicks)] = NAN;
  series.values[static_cast<std::size_t>(tick % kTicks)] = static_cast<float>(value);
  series.last = tick;
}

std::vector<double> RecentHistory::read(std::string_view name, std::int64_t tick, std::size_t count) const {
  std::vector<double> values(count, NAN);
  const auto found = series_.find(name);
  if (found == series_.end()) return values;
  const Series& series = found->second;
  for (std::size_t i = 0; i < count; ++i, ++tick) {
    if (tick >= series.first && tick > series.last - kTicks && tick <= series.last)
      values[i] = series.values[static_cast<std::size_t>(tick % kTicks)];
  }
  return values;
}

std::optional<std::int64_t> RecentHistory::first_tick(std::string_view name) const {
  const auto found = series_.find(name);
  return found == series_.end() ? std::nullopt : std::optional(found->second.first);
}

}  // namespace esc::ops
