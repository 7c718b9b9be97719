// Counts the requests under each latency budget for every minute of the last day.
#pragma once

#include <deque>
#include <map>

#include "esc/flight/core_recorder.h"

namespace esc::flight {

class BudgetLedger {
 public:
  static constexpr WallMs kMinuteMs = 60'000;
  static constexpr WallMs kDayMs = 1440 * kMinuteMs;

  void add(WallMs at, const CountedBudget& counted);
  // Sets use.hour and use.day.
  void fill(BudgetUse& use, WallMs now) const;
  // Removes the minutes that are more than a day away from `now`.
  void expire(WallMs now);

 private:
  struct Minute {
    WallMs begin = 0;
    BudgetCount count{};
  };
  std::map<Budget, std::deque<Minute>> minutes_;  // ascending
};

}  // namespace esc::flight
