// Keeps one value per series and tick of five seconds for the last hour, in memory. Ticks are counted from
// the Unix epoch.
//
// Threading: single owner. Memory: 3 KiB per series.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace esc::ops {

class RecentHistory {
 public:
  static constexpr std::int64_t kTickMs = 5'000;
  static constexpr std::int64_t kTicks = 720;
  static constexpr std::size_t kSeriesMax = 2048;

  // Stores a value. If the store is full, a new series replaces the one that has had no value for the longest
  // time.
  void record(std::int64_t tick, const std::string& name, double value);
  // Returns `count` values, starting at `tick`. Missing values are NaN.
  [[nodiscard]] std::vector<double> read(std::string_view name, std::int64_t tick, std::size_t count) const;
  // Returns the tick at which the series began.
  [[nodiscard]] std::optional<std::int64_t> first_tick(std::string_view name) const;

 private:
  struct Series {
    std::int64_t first = 0;
    std::int64_t last = 0;
    std::array<float, kTicks> values{};  // a ring buffer indexed by tick
  };
  std::map<std::string, Series, std::less<>> series_;
};

}  // namespace esc::ops
