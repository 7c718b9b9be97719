#include "balancer.h"

#include "esc/catalog/placement.h"
#include "esc/catalog/replication_factor.h"
#include "initial_sizing.h"

namespace esc::controller {

void Balancer::do_work(Nanos now, bool sized) {
  constexpr Nanos kBusyInterval = 100 * kMillisecond;
  constexpr Nanos kIdleInterval = kSecond;
  if (!group_.leading() || batch_ != nullptr || host_.options.nodes.size() < 2) return;
  if (std::exchange(term_, group_.term()) != group_.term()) {
    planner_ = {};
    plan_ = {};
    leading_since_ = next_plan_ = now;
  }
  if (planned_at_ != master_.applied()) next_plan_ = std::min(next_plan_, now + kBusyInterval);
  if (now < next_plan_ || !queue_.between_batches() || host_.shutting_down()) return;
  catalog::Plan plan = planner_.plan({master_, host_.options, host_.reports(), now, host_.time()});
  for (const std::string& obstacle : plan.obstacles) {
    // A pass that finds a step does not look for all obstacles, so they would be logged repeatedly.
    if (!plan.step && !plan_.obstacles.contains(obstacle))
      host_.log.warn("balance_blocked",
                     {{"cause", std::string_view(obstacle)}, {"fix", "see esctl balance"}});
  }
  if (plan.step) plan.obstacles = plan_.obstacles;
  plan_ = std::move(plan);
  planned_at_ = master_.applied();
  next_plan_ = now + (plan_.activity.empty() && !delays_topics(now) ? kIdleInterval : kBusyInterval);
  if (plan_.step && (sized || std::holds_alternative<catalog::ConfigureOwner>(*plan_.step))) submit();
}

void Balancer::submit() {
  host_.log.info("balance_step", {{"what", std::string_view(plan_.activity)}});
  batch_ = std::make_unique<AdminBatch>();
  batch_->admin_requests.push_back({.asked = *plan_.step});
  batch_->on_complete = [this] {
    const std::unique_ptr<AdminBatch> done = std::move(batch_);
    const catalog::AdminOutcome& outcome = done->admin_requests.front().outcome;
    if (outcome.code == wire::ErrorCode::none) {
      next_plan_ = 0;
    } else {
      host_.log.log_limited(rejection_limiter_, obs::LogLevel::info, "balance_step_rejected",
                            {{"cause", std::string_view(outcome.message)}});
    }
  };
  queue_.enqueue_first(*batch_);
}

bool Balancer::delays_topics(Nanos now) const {
  const std::size_t in_file = host_.file_options.replication_factor;
  return in_file != 0 && master_.never_had_topics() && catalog::replication_factor(master_) == 0 &&
         catalog::listed_nodes(master_, host_.options).size() > in_file && plan_.obstacles.empty() &&
         now - leading_since_ < InitialSizing::kTimeout;
}

BalanceStatus Balancer::status() const {
  if (!group_.leading()) return {};
  BalanceStatus status{.activity = plan_.activity,
                       .obstacles = {plan_.obstacles.begin(), plan_.obstacles.end()}};
  const bool is_on = catalog::replication_factor(master_) != 0 && host_.options.nodes.size() > 1;
  if (is_on && status.activity.empty() && (term_ != group_.term() || planned_at_ != master_.applied()))
    status.activity = "the controller is checking the placement";
  status.state = !status.obstacles.empty()                   ? "blocked"
                 : !status.activity.empty()                  ? "working"
                 : catalog::replication_factor(master_) == 0 ? "off"
                 : host_.options.balances                    ? "balanced"
                                                             : "paused";
  return status;
}

}  // namespace esc::controller
