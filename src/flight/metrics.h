// The metrics of slow requests and latency budgets. Threading: the recorder's mutex guards it.
#pragma once

#include <array>
#include <set>
#include <span>
#include <vector>

#include "esc/flight/report.h"
#include "esc/obs/metrics.h"

namespace esc::flight {

class Metrics {
 public:
  // The registry never frees a series, so the number of topic names since the start is limited.
  static constexpr std::size_t kTopicsMax = 5000;

  explicit Metrics(obs::Scope& scope);
  void count(const RecordedRequest& request);
  // Shows these budgets and no others.
  void show(std::span<const BudgetUse> budgets);

 private:
  obs::Scope& scope_;
  std::array<obs::Counter*, kStages> slow_{};
  std::vector<obs::Gauge*> shown_;
  std::set<TopicHash> topics_;
};

}  // namespace esc::flight
