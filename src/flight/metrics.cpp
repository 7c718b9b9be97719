#include "metrics.h"

#include <algorithm>
#include <utility>

namespace esc::flight {

Metrics::Metrics(obs::Scope& scope) : scope_(scope) {
  for (std::size_t stage = 0; stage < kStages; ++stage) {
    slow_[stage] =
        &scope.counter("esc_slow_requests_total", "Slow Produce and Fetch requests, by what they waited for.",
                       {{"stage", std::string(name_of(static_cast<Stage>(stage)))}});
  }
}

void Metrics::count(const RecordedRequest& request) {
  slow_[static_cast<std::size_t>(request.cause.stage)]->add(request.weight);
}

void Metrics::show(std::span<const BudgetUse> budgets) {
  const std::vector<obs::Gauge*> before = std::exchange(shown_, {});
  const auto set = [this](obs::Gauge& gauge, auto value) {
    gauge.set(static_cast<std::int64_t>(value));
    shown_.push_back(&gauge);
  };
  for (const BudgetUse& use : budgets) {
    if (topics_.size() < kTopicsMax || use.topic.empty()) topics_.insert(hash_topic(use.topic));
    if (!topics_.contains(hash_topic(use.topic))) continue;
    set(scope_.gauge("esc_latency_budget_microseconds",
                     "The p99 budget of a topic, or of the node if the topic is empty.",
                     {{"topic", use.topic}}),
        use.limit / kMicrosecond);
    for (const auto& [window, counted] : {std::pair("1h", use.hour), std::pair("24h", use.day)}) {
      const obs::Labels labels{{"topic", use.topic}, {"window", window}};
      set(scope_.gauge("esc_latency_budget_requests",
                       "Produce requests to which the budget applied in the window.", labels),
          counted.requests);
      set(scope_.gauge("esc_latency_budget_requests_over",
                       "Produce requests that exceeded the budget in the window.", labels),
          counted.over);
    }
  }
  std::ranges::sort(shown_);
  for (obs::Gauge* const gauge : before) {
    if (!std::ranges::binary_search(shown_, gauge)) gauge->set_unknown();
  }
}

}  // namespace esc::flight
