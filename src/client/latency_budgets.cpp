#include "esc/client/latency_budgets.h"

#include <fmt/format.h>

#include <tuple>
#include <utility>

#include "esc/base/quantity.h"
#include "esc/base/text.h"

namespace esc::client {

std::string LatencyBudget::subject() const {
  return topic.empty() ? "node " + std::to_string(node) : "topic " + shown(topic);
}

std::string LatencyBudget::violation() const {
  return fmt::format(
      "{} is over its p99 latency budget: {} produce request{} took more than {} ms in the last hour",
      subject(), share_over(hour), hour.requests == 1 ? "" : "s", format_milliseconds(limit_us));
}

LatencyBudgets merge_latency_budgets(std::span<const NodeReport> nodes) {
  const auto count_of = [](std::int64_t requests, std::int64_t over) {
    return flight::BudgetCount{static_cast<std::uint64_t>(requests), static_cast<std::uint64_t>(over)};
  };
  LatencyBudgets merged;
  // An isolated node may still have an old limit of a topic. Its counts then stay apart.
  std::map<std::tuple<wire::String, std::int32_t, std::int64_t>, LatencyBudget> sums;
  for (const NodeReport& node : nodes) {
    if (std::string reason = why_missing(node, wire::status_section::kLatencyBudgets); !reason.empty()) {
      merged.missing[node.id] = std::move(reason);
      continue;
    }
    for (const wire::LatencyBudget& each : node.status->latency_budgets) {
      const LatencyBudget unused{.node = each.topic.empty() ? node.id : -1,
                                 .topic = std::string(each.topic),
                                 .limit_us = each.budget_us};
      LatencyBudget& sum = sums.try_emplace({each.topic, unused.node, each.budget_us}, unused).first->second;
      sum.hour += count_of(each.hour_requests, each.hour_over);
      sum.day += count_of(each.day_requests, each.day_over);
    }
  }
  for (auto& entry : sums) merged.budgets.push_back(std::move(entry.second));
  return merged;
}

std::string share_over(const flight::BudgetCount& count) {
  if (count.requests == 0) return "no requests";
  const std::uint64_t hundredths = (count.over * 10'000 + count.requests - 1) / count.requests;
  return fmt::format("{} % of {}", static_cast<double>(hundredths) / 100, fmt::group_digits(count.requests));
}

}  // namespace esc::client
