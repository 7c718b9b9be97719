#include "budget_ledger.h"

#include <algorithm>

namespace esc::flight {

void BudgetLedger::add(WallMs at, const CountedBudget& counted) {
  std::deque<Minute>& minutes = minutes_[counted.budget];
  const WallMs begin = at / kMinuteMs * kMinuteMs;
  auto found = std::ranges::lower_bound(minutes, begin, {}, &Minute::begin);
  if (found == minutes.end() || found->begin != begin) found = minutes.insert(found, {.begin = begin});
  found->count += counted.count;
}

void BudgetLedger::fill(BudgetUse& use, WallMs now) const {
  use.hour = use.day = {};
  const auto found = minutes_.find({hash_topic(use.topic), use.limit});
  if (found == minutes_.end()) return;
  for (const Minute& minute : found->second) {
    if (minute.begin > now) break;  // the clock was set back
    if (now - minute.begin < kDayMs) use.day += minute.count;
    if (now - minute.begin < 60 * kMinuteMs) use.hour += minute.count;
  }
}

void BudgetLedger::expire(WallMs now) {
  for (auto& [budget, minutes] : minutes_) {
    while (!minutes.empty() && minutes.front().begin <= now - kDayMs) minutes.pop_front();
    while (!minutes.empty() && minutes.back().begin >= now + kDayMs) minutes.pop_back();
  }
  std::erase_if(minutes_, [](const auto& entry) { return entry.second.empty(); });
}

}  // namespace esc::flight
