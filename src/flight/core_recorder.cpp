#include "esc/flight/core_recorder.h"

#include <algorithm>

namespace esc::flight {
namespace {

// In each period, the first slow requests are passed on one by one. Later samples stand for ever more
// requests, so the recorder's work grows only with the logarithm of their number.
constexpr Nanos kPeriod = 200 * kMillisecond;
constexpr std::uint32_t kSamplesPerStep = 16;

}  // namespace

void CoreRecorder::record(const Timeline& timeline, Nanos node_budget) {
  const Nanos latency = timeline.latency();
  Nanos threshold = kSlowFetch;
  if (timeline.api == Api::produce) {
    threshold = INT64_MAX;
    const auto apply = [&](const Budget& budget) {
      if (budget.limit == 0) return;
      count(budget, latency);
      threshold = std::min(threshold, budget.limit);
    };
    apply({kAllTopics, node_budget});
    for (const Budget& topic : timeline.topics) apply(topic);
    if (threshold == INT64_MAX) threshold = kSlowProduce;
  }
  // A slow request that is the slowest so far gets its own sample, so that no request is passed on twice.
  const bool is_slowest = latency > slowest_latency_;
  if (is_slowest) {
    if (slowest_.weight > 0) keep(slowest_.timeline, slowest_.threshold);
    slowest_ = {timeline, threshold, latency > threshold ? 1U : 0U};
    slowest_latency_ = latency;
    has_traffic_.store(true, std::memory_order_relaxed);
  } else if (latency > threshold) {
    keep(timeline, threshold);
  }
}

void CoreRecorder::count(const Budget& budget, Nanos latency) {
  for (std::size_t step = 0; step < budgets_.size(); ++step) {
    CountedBudget& slot = budgets_[(budget.topic + step) % budgets_.size()];
    if (slot.count.requests > 0 && slot.budget != budget) continue;
    slot.budget = budget;
    slot.count += {1, latency > budget.limit ? 1U : 0U};
    return;
  }
}

void CoreRecorder::keep(const Timeline& timeline, Nanos threshold) {
  if (pending_.weight == 0) pending_ = {timeline, threshold, 0};
  if (++pending_.weight > slow_in_period_++ / kSamplesPerStep) push_pending();
}

// If the ring is full, the sample stays and gains weight, so the total remains exact.
void CoreRecorder::push_pending() {
  if (pending_.weight > 0 && samples.try_push(pending_)) pending_.weight = 0;
}

void CoreRecorder::after_long_time(Nanos busy_until) {
  if (previous_poll_ != 0 && busy_until - previous_poll_ >= kEventMin)
    static_cast<void>(intervals.try_push({Event::long_iteration, previous_poll_, busy_until}));
  if (now_ < flush_at_) return;
  flush_at_ = now_ + kPeriod;
  slow_in_period_ = measured_inputs_ = 0;
  if (now_ < second_ends_at_) return push_pending();
  second_ends_at_ = now_ + kSecond - kPeriod / 2;
  flush();
}

void CoreRecorder::note_input_delay(Nanos delay) {
  const Nanos begin = std::max(sleep_.begin, now_ - delay);
  if (sleep_.end - begin < kEventMin) return;
  static_cast<void>(intervals.try_push({Event::late_wake_up, begin, sleep_.end}));
  sleep_ = {};
}

void CoreRecorder::flush() {
  push_pending();
  has_traffic_.store(slowest_latency_ >= 0, std::memory_order_relaxed);
  if (slowest_latency_ >= 0 && samples.try_push(slowest_)) {
    slowest_latency_ = -1;
    slowest_.weight = 0;
  }
  for (CountedBudget& slot : budgets_) {
    if (slot.count.requests > 0 && counts.try_push(slot)) slot.count = {};
  }
}

void CoreRecorder::begin(Event event) {
  const auto at = static_cast<std::size_t>(event);
  if (depth_[at]++ == 0) since_[at].store(now_, std::memory_order_relaxed);
}

void CoreRecorder::end(Event event) {
  const auto at = static_cast<std::size_t>(event);
  if (--depth_[at] > 0) return;
  const Nanos since = running_since(event);
  if (now_ - since >= kEventMin) static_cast<void>(intervals.try_push({event, since, now_}));
  since_[at].store(0, std::memory_order_relaxed);
}

void CoreRecorder::note(Event event) {
  Nanos& noted_at = noted_at_[static_cast<std::size_t>(event)];
  if (now_ - noted_at < kEventMin) return;
  noted_at = now_;
  static_cast<void>(intervals.try_push({event, now_, now_}));
}

}  // namespace esc::flight
