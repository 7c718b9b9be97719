// Merges the nodes' use of their latency budgets for `esctl` and the console. This code does no I/O.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "esc/client/missing_nodes.h"
#include "esc/flight/report.h"

namespace esc::client {

// The budget of one node, or that of a topic with the requests of all nodes.
struct LatencyBudget {
  std::int32_t node = -1;  // -1 for a topic
  std::string topic{};
  std::int64_t limit_us = 0;
  flight::BudgetCount hour{};
  flight::BudgetCount day{};

  // Returns "node 1" or "topic orders".
  [[nodiscard]] std::string subject() const;
  // Describes a budget that did not hold in the last hour, in the style of Health::notes.
  [[nodiscard]] std::string violation() const;
};

struct LatencyBudgets {
  std::vector<LatencyBudget> budgets{};  // the nodes by id, and then the topics by name
  MissingNodes missing{};
};

[[nodiscard]] LatencyBudgets merge_latency_budgets(std::span<const NodeReport> nodes);

// Returns a text such as "0.42 % of 12,345", or "no requests". It rounds up, so "1 %" always holds.
[[nodiscard]] std::string share_over(const flight::BudgetCount& count);

}  // namespace esc::client
