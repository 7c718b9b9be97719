// The part of the flight recorder that runs on a data core. It counts requests against their budgets, and
// passes slow requests and events to the recorder's thread. It neither locks nor allocates.
//
// Threading: the data core, except for the functions that say otherwise.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "esc/flight/report.h"
#include "esc/ring/spsc_ring.h"

namespace esc::flight {

// A request is slow above these latencies, unless a budget applies.
inline constexpr Nanos kSlowProduce = 5 * kMillisecond;
inline constexpr Nanos kSlowFetch = 50 * kMillisecond;

struct Sample {
  Timeline timeline{};
  Nanos threshold = 0;
  std::uint32_t weight = 0;  // see RecordedRequest::weight
};

struct Interval {
  Event event = Event::none;
  Nanos begin = 0;
  Nanos end = 0;
};

struct CountedBudget {
  Budget budget{};
  BudgetCount count{};

  static void describe(auto& fields, auto& self) { fields(self.budget, self.count); }
};

class CoreRecorder {
 public:
  // Records a request whose response has been sent. `node_budget` is 0 if the node has none.
  void record(const Timeline& timeline, Nanos node_budget);

  // The event loop calls this after each poll. The core worked from the previous poll until `busy_until`.
  void on_poll(Nanos busy_until, Nanos now) {
    previous_poll_ = now_;
    now_ = now;
    ++polls_since_gap_;
    if (now - previous_poll_ >= kLongPollGap) {
      polls_since_gap_ = 0;
      sleep_ = {.begin = busy_until, .end = now};
    }
    if (busy_until - previous_poll_ >= kEventMin || now >= flush_at_) [[unlikely]]
      after_long_time(busy_until);
  }
  [[nodiscard]] Nanos previous_poll() const { return previous_poll_; }
  // Returns true if input may have waited so long for this poll that a system call to find out is worthwhile.
  [[nodiscard]] bool may_measure_input_delay() {
    return polls_since_gap_ < kPollsAfterGap && measured_inputs_++ < kMeasuredInputsMax;
  }
  // Reports the result of such a measurement. Input that arrived during a sleep should have ended it.
  void note_input_delay(Nanos delay);

  // An event lasts while the calls of begin() outnumber those of end().
  void begin(Event event);
  void end(Event event);
  // Records an event without a duration.
  void note(Event event);
  // Passes on everything that the core still holds.
  void flush();

  // The recorder's thread uses the following members.
  // Returns the beginning of an event that has not ended, or 0.
  [[nodiscard]] Nanos running_since(Event event) const {
    return since_[static_cast<std::size_t>(event)].load(std::memory_order_relaxed);
  }
  [[nodiscard]] bool has_traffic() const { return has_traffic_.load(std::memory_order_relaxed); }
  ring::SpscRing<Sample> samples{256};
  ring::SpscRing<Interval> intervals{1024};
  ring::SpscRing<CountedBudget> counts{512};

 private:
  static constexpr Nanos kEventMin = kMillisecond;
  static constexpr Nanos kLongPollGap = 10 * kMillisecond;
  static constexpr std::uint64_t kPollsAfterGap = 4;  // a poll that a signal interrupts delivers no input
  static constexpr std::uint32_t kMeasuredInputsMax = 256;  // per period

  void after_long_time(Nanos busy_until);
  void count(const Budget& budget, Nanos latency);
  void keep(const Timeline& timeline, Nanos threshold);
  void push_pending();

  Nanos now_ = 0;
  Nanos previous_poll_ = 0;
  std::uint64_t polls_since_gap_ = 0;
  Interval sleep_;  // in the last long gap between polls, until it has been passed on
  Nanos flush_at_ = 0;
  Nanos second_ends_at_ = 0;
  std::uint32_t measured_inputs_ = 0;
  std::uint32_t slow_in_period_ = 0;
  Nanos slowest_latency_ = -1;
  Sample pending_;                            // stands for the slow requests since the last push
  Sample slowest_;                            // of this second
  std::array<CountedBudget, 256> budgets_{};  // a hash table with linear probing
  std::array<std::uint32_t, kEvents> depth_{};
  std::array<Nanos, kEvents> noted_at_{};
  std::array<std::atomic<Nanos>, kEvents> since_{};
  std::atomic<bool> has_traffic_{false};
};

// Reports an event for as long as a condition holds.
class Condition {
 public:
  explicit Condition(Event event) : event_(event) {}
  void set(CoreRecorder& recorder, bool holds) {
    if (holds == holds_) return;
    holds_ = holds;
    holds ? recorder.begin(event_) : recorder.end(event_);
  }

 private:
  Event event_;
  bool holds_ = false;
};

}  // namespace esc::flight
