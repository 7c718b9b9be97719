// The measurements and rules that decide whether a connection moves to another core (docs/decisions/0056).
//
// A load is a fraction of one core's time. The loop's busy time omits most of the kernel's work, and an
// estimate from I/O counts omits computation, so the load of a core is the larger of the two.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "esc/broker/options.h"
#include "esc/io/net.h"

namespace esc::broker {

[[nodiscard]] inline double estimate_load(std::uint64_t operations, std::uint64_t bytes, Nanos elapsed) {
  constexpr double kNanosPerOperation = 4000;
  constexpr double kNanosPerByte = 0.5;
  return (static_cast<double>(operations) * kNanosPerOperation + static_cast<double>(bytes) * kNanosPerByte) /
         static_cast<double>(elapsed);
}

// The load of one core, sampled once per second.
class CoreLoad {
 public:
  explicit CoreLoad(Nanos now) : sampled_at_(now) {}

  [[nodiscard]] bool is_due(Nanos now) const { return now - sampled_at_ >= kSecond; }
  void sample(const io::LoopUsage& usage, Nanos now) {
    const Nanos elapsed = now - sampled_at_;
    estimated_ = estimate_load(usage.operations - last_.operations, usage.bytes - last_.bytes, elapsed);
    measured_ = static_cast<double>(usage.busy - last_.busy) / static_cast<double>(elapsed);
    value_ = std::max(estimated_, measured_) + std::exchange(moved_, 0);
    last_ = usage;
    sampled_at_ = now;
  }
  // Adds the load of a moving connection until a whole sample includes it. It is negative on the source core.
  void add(double load) {
    value_ += load;
    moved_ += std::max(load, 0.0);  // the next sample already lacks part of a departed load
  }
  [[nodiscard]] double value() const { return value_; }
  // Returns the load of one of this core's connections, which is at least its share of the busy time.
  [[nodiscard]] double of_connection(double estimate) const {
    return std::max(estimate, estimate < estimated_ ? measured_ * estimate / estimated_ : measured_);
  }
  [[nodiscard]] bool is_overloaded() const { return value_ > kOverloaded; }
  // Returns true if this core, after taking the connection, is lightly loaded or no busier than the source.
  [[nodiscard]] bool can_take(double connection, double source) const {
    return value_ + connection <= std::max(kLight, source - connection);
  }

 private:
  static constexpr double kLight = 0.4;
  static constexpr double kOverloaded = 0.7;

  io::LoopUsage last_;
  Nanos sampled_at_;
  double estimated_ = 0;
  double measured_ = 0;
  double value_ = 0;
  double moved_ = 0;
};

// Counts the Produce and Fetch calls of one connection by core, in consecutive windows.
class CoreAffinity {
 public:
  struct Summary {
    std::optional<CoreId> preferred{};  // the core that received at least three quarters of the calls
    double load = 0;                    // the estimate for the connection's network I/O
  };

  CoreAffinity(CoreId home, std::uint32_t cores, MoveWindow window, Nanos now)
      : home_(home), window_(window), calls_(cores), started_at_(now) {}

  // Returns the core to which the node assigned the connection when it was accepted.
  [[nodiscard]] CoreId home() const { return home_; }
  void count_call(CoreId core) {
    ++calls_[core.value()];
    ++total_calls_;
  }
  // Counts one send, with the bytes of its responses and their requests.
  void count_exchange(std::uint64_t bytes) {
    operations_ += 2;
    bytes_ += bytes;
  }
  // If the window is complete, returns its summary and starts the next window.
  [[nodiscard]] std::optional<Summary> finish_window(Nanos now) {
    if (total_calls_ < std::uint64_t{window_.calls} * scale_ || now - started_at_ < window_.duration * scale_)
      return std::nullopt;
    Summary summary{.load = estimate_load(operations_, bytes_, now - started_at_)};
    const auto most = std::ranges::max_element(calls_);
    if (*most * 4 >= total_calls_ * 3)
      summary.preferred = CoreId(static_cast<std::uint32_t>(most - calls_.begin()));
    std::ranges::fill(calls_, 0);
    total_calls_ = operations_ = bytes_ = 0;
    started_at_ = now;
    return summary;
  }
  // Lengthens the windows, so that a client that alternates between cores rarely moves.
  void back_off() { scale_ = std::min(scale_ * 4, kScaleMax); }

 private:
  static constexpr std::uint32_t kScaleMax = 64;

  CoreId home_;
  MoveWindow window_;
  std::uint32_t scale_ = 1;
  std::vector<std::uint64_t> calls_;  // by core
  std::uint64_t total_calls_ = 0;
  std::uint64_t operations_ = 0;
  std::uint64_t bytes_ = 0;
  Nanos started_at_;
};

}  // namespace esc::broker
