#include "core_reporter.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "esc/broker/process_inspector.h"

namespace esc::broker {
namespace {

// Returns true if the controller needs LedGroup::catalog_index to end a move or the removal of a node.
bool awaits_catalog_index(const catalog::Catalog& catalog) {
  return std::ranges::any_of(catalog.placements(), [](const auto& entry) { return entry.second.moving(); }) ||
         std::ranges::any_of(catalog.nodes().nodes, &NodeRecord::leaving);
}

}  // namespace

void StoredBytes::step(const replica::RaftGroup& group) {
  const std::vector<replica::Partition*>& partitions = group.partitions();
  // After a split, the planner needs the new sizes at once.
  const std::size_t before = std::exchange(partitions_, partitions.size());
  const bool renews = std::max(before, partitions_) - std::min(before, partitions_) > kPartitionsPerStep;
  if (renews) sum_ = next_ = 0;
  const std::size_t end = renews ? partitions_ : std::min(partitions_, next_ + kPartitionsPerStep);
  for (; next_ < end; ++next_) sum_ += partitions[next_]->stored_bytes();
  if (next_ < partitions.size()) return;
  bytes_ = std::exchange(sum_, 0);
  next_ = 0;
}

void CoreReporter::do_work(Nanos now) {
  if (now < next_look_) return;
  next_look_ = now + ReplicaWatch::kInterval;
  const bool due = now - measured_at_ >= ReportExchange::kInterval;
  if (due) measure_load(now);
  if (context_.cluster().nodes().size() < 2) return;
  std::vector<catalog::LedGroup> led;
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    stored_[group->id()].step(*group);
    if (group->leading()) led.push_back(describe_led(*group));
  }
  // With many nodes, a report for every change of the catalog would cost too many messages.
  const bool awaits_index = awaits_catalog_index(context_.cluster().catalog());
  for (std::size_t i = 0; i < std::min(led.size(), led_.size()); ++i) {
    led_[i].partition_max = led[i].partition_max;
    if (!awaits_index) led_[i].catalog_index = led[i].catalog_index;
  }
  const bool changed = led != led_ || context_.local_groups().size() != replicas_;
  led_ = std::move(led);
  replicas_ = context_.local_groups().size();
  using Urgency = CoreReportCall::Urgency;
  const bool fenced = std::exchange(fence_changed_, false);
  if (changed || fenced || due)
    pass_on(changed ? Urgency::all_nodes : fenced ? Urgency::controller : Urgency::none);
}

void CoreReporter::pass_on(CoreReportCall::Urgency urgency) {
  auto call = std::make_unique<CoreReportCall>();
  call->urgency = urgency;
  call->report = {.load_percent = load_percent_, .replicas = {}, .led = led_};
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    call->report.replicas.push_back({.group = group->id(),
                                     .core = context_.router().self(),
                                     .incarnation = group->incarnation().value(),
                                     .bytes = stored_[group->id()].bytes(),
                                     .fence = group->catalog_fence()});
  }
  context_.router().call<&ReportExchange::on_core_report, &ignore_reply>(kControllerCore, std::move(call));
}

void CoreReporter::measure_load(Nanos now) {
  const Nanos since = std::exchange(measured_at_, now);
  const ProcessInspector* const inspector = context_.options().inspector;
  if (inspector == nullptr) return;
  const Nanos cpu = inspector->describe_core(context_.router().self()).cpu_us * kMicrosecond;
  const Nanos before = std::exchange(worked_, cpu - context_.idle_spin());
  load_percent_ =
      static_cast<std::uint8_t>(std::clamp<Nanos>(100 * (worked_ - before) / (now - since), 0, 100));
  context_.metrics().load_percent.set(load_percent_);
}

catalog::LedGroup CoreReporter::describe_led(const replica::RaftGroup& group) const {
  const auto& [index, members] = group.core().configurations().entry_in_force_at(group.commit_index());
  catalog::LedGroup led{.group = group.id(),
                        .term = group.term(),
                        .configuration_index = index,
                        .in_sync = watch_.in_sync(group.id()),
                        .catalog_index = context_.cluster().catalog().applied(),
                        .partition_max = group.partition_max(),
                        .parent = group.parent(),
                        .origin_settled = group.origin_settled()};
  for (const NodeId node : members.voters)
    led.members.push_back({node, members.incarnation_of(node).value(), true});
  for (const NodeId node : members.learners)
    led.members.push_back({node, members.incarnation_of(node).value(), false});
  return led;
}

}  // namespace esc::broker
