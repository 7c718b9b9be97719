#include "budget_publisher.h"

#include <memory>
#include <utility>

#include "esc/broker/process_inspector.h"
#include "esc/catalog/validation.h"

namespace esc::broker {
namespace {

static_assert(catalog::kTopicBudgetsMax == flight::kTopicBudgetsMax);

struct BudgetCall : SideCall, RouterOwned {
  const ProcessInspector* inspector = nullptr;
  std::vector<flight::BudgetUse> budgets;
};

void pass_budgets(BudgetCall& call) {
  call.inspector->set_budgets(std::move(call.budgets));
}

void finish_budgets(const BudgetCall&) {}

}  // namespace

void BudgetPublisher::update(const std::string& topic) {
  const TopicView* const view = context_.cluster().find(topic);
  const Nanos of_topic = view == nullptr ? 0 : view->settings.latency_budget;
  if (store(topic, topic.empty() ? context_.options().latency_budget : of_topic)) publish();
}

void BudgetPublisher::update_all() {
  const auto before = std::exchange(limits_, {});
  store("", context_.options().latency_budget);
  for (const auto& [name, view] : context_.cluster().topics()) store(name, view.settings.latency_budget);
  if (limits_ != before) publish();
}

bool BudgetPublisher::store(const std::string& topic, Nanos limit) {
  return limit == 0 ? limits_.erase(topic) > 0 : std::exchange(limits_[topic], limit) != limit;
}

void BudgetPublisher::publish() {
  if (context_.options().inspector == nullptr || context_.router().self() != CoreId(0)) return;
  auto call = std::make_unique<BudgetCall>();
  call->on_file_thread = true;  // keeps successive changes in order
  call->inspector = context_.options().inspector;
  for (const auto& [topic, limit] : limits_) call->budgets.push_back({.topic = topic, .limit = limit});
  context_.router().call_side_thread<&pass_budgets, &finish_budgets>(std::move(call));
}

}  // namespace esc::broker
