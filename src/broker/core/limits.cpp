#include "esc/broker/limits.h"

#include <utility>

namespace esc::broker {
namespace {

constexpr std::array<std::string_view, kLimitCount> kLimitNames = {
    "topics",
    "partitions",
    "consumer_groups",
    "consumer_group_members",
    "consumer_group_bytes",
    "transactional_id_bytes",
    "connections",
    "open_transactions",
    "transaction_event_ids",
    "producers",
    "event_ids",
    "users",
    "acls",
    "quotas",
    "settings",
    "message_bytes",
    "request_bytes",
    "http_connections",
    "http_streams",
    "http_users",
    "http_consumers",
};
constexpr Nanos kRejectionShownFor = 300 * kSecond;

double share(std::uint64_t used, std::uint64_t maximum) {
  return maximum == 0 ? 0 : static_cast<double>(used) / static_cast<double>(maximum);
}

bool is_near_limit(const LimitUse& use) {
  return use.maximum > 0 && use.used * 100 >= use.maximum * Limits::kNearPercent;
}

}  // namespace

Limits::Limits(obs::LogSource log, obs::Scope& scope) : log_(log) {
  for (std::size_t i = 0; i < kLimitCount; ++i) {
    const obs::Labels labels{{"limit", std::string(kLimitNames[i])}};
    rows_[i].used = &scope.gauge("esc_limit_used", "Usage of a limit that can reject clients.", labels);
    rows_[i].maximum =
        &scope.gauge("esc_limit_maximum", "Usage at which that limit rejects clients.", labels);
    rows_[i].rejections =
        &scope.counter("esc_limit_rejections_total", "Requests that this limit rejected.", labels);
    rows_[i].published.name = kLimitNames[i];
  }
  publish(0);
}

void Limits::measure(Limit limit, std::uint64_t used, std::uint64_t maximum,
                     const std::function<std::string()>& largest) {
  LimitUse& use = rows_[std::to_underlying(limit)].measured;
  if (use.maximum > 0 && share(used, maximum) <= share(use.used, use.maximum)) return;
  use = {.name = {}, .used = used, .maximum = maximum};
  if (largest && is_near_limit(use)) use.largest = largest();
}

void Limits::reject(Limit limit, std::string subject, std::uint64_t count) {
  Row& row = rows_[std::to_underlying(limit)];
  row.rejections->add(count);
  log_.log_limited(
      row.rejection_limiter, obs::LogLevel::warn, "limit_rejected",
      {{"limit", row.published.name},
       {"subject", subject},
       {"fix",
        "delete unused resources or raise the limit; see limit_near in docs/reference/log-messages.md"}});
  row.rejected = std::move(subject);
}

void Limits::publish(Nanos now) {
  for (Row& row : rows_) {
    LimitUse& use = row.published;
    use.used = std::exchange(row.measured.used, 0);
    use.maximum = std::exchange(row.measured.maximum, 0);
    use.largest = std::exchange(row.measured.largest, {});
    if (!row.rejected.empty()) {
      use.rejected = std::exchange(row.rejected, {});
      row.rejected_at = now;
    }
    if (now - row.rejected_at >= kRejectionShownFor) use.rejected.clear();
    row.used->set(use.maximum > 0 ? static_cast<std::int64_t>(use.used) : obs::Gauge::kUnknown);
    row.maximum->set(use.maximum > 0 ? static_cast<std::int64_t>(use.maximum) : obs::Gauge::kUnknown);
    if (!is_near_limit(use)) continue;
    log_.log_limited(
        row.limiter, obs::LogLevel::warn, "limit_near",
        {{"limit", use.name}, {"used", use.used}, {"maximum", use.maximum}, {"largest", use.largest}});
  }
}

std::vector<LimitUse> Limits::near() const {
  std::vector<LimitUse> uses;
  for (const Row& row : rows_) {
    if (is_near_limit(row.published) || !row.published.rejected.empty()) uses.push_back(row.published);
  }
  return uses;
}

}  // namespace esc::broker
