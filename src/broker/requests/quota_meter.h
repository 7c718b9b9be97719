// A token bucket that measures how far a client exceeds a rate. The meter converts each use to a duration
// (amount / rate). For example, 3 MB at 1 MB/s costs 3 seconds. The only state is the point in time at which
// all these durations will have elapsed. The interval from now until that point is called the debt.
//
// Kafka instead averages over eleven one-second windows. The long-run throttling is the same, but the bucket
// needs only one number, allows no eleven-second burst, and can add the usage of several cores in any order.
//
// Threading: single owner. The caller supplies the time.
#pragma once

#include <algorithm>

#include "esc/base/units.h"

namespace esc::broker {

class QuotaMeter {
 public:
  // The largest debt that a meter records, which is one year. The bound only prevents arithmetic overflow.
  static constexpr Nanos kDebtMax = kSecond * 3600 * 24 * 365;

  // After an idle period, a client may use the amount `burst` * rate at once without being throttled.
  explicit QuotaMeter(Nanos burst) : burst_(burst), paid_at_(-burst) {}

  // Returns the time that `amount` takes at `rate`, which must be positive.
  [[nodiscard]] static Nanos price(double amount, double rate) {
    constexpr double kMax = 2.0 * static_cast<double>(kDebtMax);
    return static_cast<Nanos>(std::min(amount / rate * static_cast<double>(kSecond), kMax));
  }
  void use(Nanos price, Nanos now) {
    paid_at_ = std::min(std::max(paid_at_, now - burst_) + price, now + kDebtMax);
  }
  // Rescales the debt after the rate was raised. `factor` is the old rate divided by the new one.
  void shorten_debt(double factor, Nanos now) {
    if (paid_at_ > now) paid_at_ = now + static_cast<Nanos>(static_cast<double>(debt(now)) * factor);
  }
  // Returns how long the client must wait to be within its rate again.
  [[nodiscard]] Nanos debt(Nanos now) const { return std::max<Nanos>(paid_at_ - now, 0); }
  // Returns true if the bucket is full, as in a new meter.
  [[nodiscard]] bool is_fresh(Nanos now) const { return paid_at_ <= now - burst_; }

 private:
  Nanos burst_;
  Nanos paid_at_;
};

}  // namespace esc::broker
