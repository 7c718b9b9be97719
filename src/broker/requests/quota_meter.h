// How far somebody is ahead of a rate: a token bucket, kept as the one moment at which the rate will have
// paid for all that was used.
//
// Kafka counts in eleven windows of a second, and lets a client wait until their average has come down to the
// rate. That is the same wait in the long run, but the bucket needs one number, nobody gets eleven seconds'
// worth at once, and what several cores have used may be added in any order.
//
// Threading: single owner; pure.
#pragma once

#include <algorithm>

#include "esc/base/units.h"

namespace esc::broker {

class QuotaMeter {
 public:
  // A year. The bound only keeps the arithmetic from overflowing.
  static constexpr Nanos kDebtMax = kSecond * 3600 * 24 * 365;

  // So much of the rate may be used at once after a pause.
  explicit QuotaMeter(Nanos burst) : burst_(burst), paid_at_(-burst) {}

  // How long the rate, which is above 0, takes for this.
  [[nodiscard]] static Nanos price(double amount, double rate) {
    constexpr double kMax = 2.0 * static_cast<double>(kDebtMax);
    return static_cast<Nanos>(std::min(amount / rate * static_cast<double>(kSecond), kMax));
  }
  void use(Nanos price, Nanos now) {
    paid_at_ = std::min(std::max(paid_at_, now - burst_) + price, now + kDebtMax);
  }
  // A higher rate pays the debt sooner. `factor` is the old rate divided by the new one.
  void shorten_debt(double factor, Nanos now) {
    if (paid_at_ > now) paid_at_ = now + static_cast<Nanos>(static_cast<double>(debt(now)) * factor);
  }
  // How long to wait until nothing more is owed.
  [[nodiscard]] Nanos debt(Nanos now) const { return std::max<Nanos>(paid_at_ - now, 0); }
  // As if nothing had ever been used.
  [[nodiscard]] bool is_fresh(Nanos now) const { return paid_at_ <= now - burst_; }

 private:
  Nanos burst_;
  Nanos paid_at_;
};

}  // namespace esc::broker
