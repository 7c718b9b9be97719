#include "esc/client/mirror_summary.h"

#include <algorithm>
#include <array>

namespace esc::client {
namespace {

void add_node_report(MirrorSummary& summary, std::int32_t node, const MirrorReport& report) {
  if (!report.source_error.empty()) summary.source_errors.push_back({node, std::string(report.source_error)});
  for (const auto& reported : report.topics) {
    const auto topic =
        std::ranges::lower_bound(summary.topics, reported.name, {}, &MirrorSummary::Topic::name);
    // A report may be older than the promotion or deletion of a topic.
    if (topic == summary.topics.end() || topic->name != reported.name || !topic->follows) continue;
    topic->reported_partitions += reported.partitions;
    topic->lag_records += reported.lag_records;
    topic->lag_ms = std::max(topic->lag_ms, reported.lag_ms);
    topic->missed += reported.missed;
  }
  for (const auto& problem : report.problems) {
    summary.problems.push_back({std::string(problem.topic),
                                {problem.partitions.begin(), problem.partitions.end()},
                                problem.stopped,
                                std::string(problem.message),
                                node});
  }
}

void add_controller_report(MirrorSummary& summary, const MirrorReport& report) {
  summary.complete_at_ms = report.complete_at_ms;
  if (!report.round.finished) summary.round_held_by = report.round.held_by;
  for (const auto& item : report.round.items) {
    if (item.needs_operator)
      summary.not_copied.push_back(
          {mirror_item_kind(item.is_group), std::string(item.name), std::string(item.obstacle)});
  }
  for (const std::string_view note : report.setting_notes) summary.setting_notes.emplace_back(note);
  summary.security_problems.assign(report.security_problems.begin(), report.security_problems.end());
  summary.written_topics.assign(report.written_topics.begin(), report.written_topics.end());
}

}  // namespace

const char* mirror_item_kind(bool is_group) {
  return is_group ? "group" : "topic";
}

MirrorState mirror_state(const wire::MirrorDefinition& mirror) {
  const auto excludes_all = [](wire::Array<wire::String> patterns) {
    return std::ranges::count(patterns, std::string_view("*")) > 0;
  };
  if (mirror.cluster_id.empty()) return MirrorState::not_started;
  if (excludes_all(mirror.excluded_topics) && excludes_all(mirror.excluded_groups))
    return MirrorState::promoted;
  return mirror.paused ? MirrorState::paused : MirrorState::following;
}

std::string_view mirror_state_name(MirrorState state) {
  constexpr std::array<std::string_view, 4> kStateNames{"not_started", "following", "paused", "promoted"};
  return kStateNames[static_cast<std::size_t>(state)];
}

MirrorSummary summarize_mirror(const DescribedMirror& mirror, std::span<const NodeMirrorReport> nodes) {
  MirrorSummary summary;
  summary.state = mirror_state(mirror.definition);
  for (const auto& topic : mirror.topics)
    summary.topics.push_back(
        {.name = std::string(topic.name), .follows = topic.follows, .partitions = topic.partition_count});
  const MirrorReport* controller = nullptr;
  for (const NodeMirrorReport& each : nodes) {
    if (!each.failure.empty()) summary.unreachable_nodes.push_back({each.node, each.failure});
    if (each.mirror == nullptr) continue;
    add_node_report(summary, each.node, *each.mirror);
    // After an election, two nodes may briefly report as the controller.
    if (each.mirror->runs_rounds &&
        (controller == nullptr || each.mirror->complete_at_ms > controller->complete_at_ms))
      controller = each.mirror;
  }
  if (controller != nullptr) add_controller_report(summary, *controller);
  for (const MirrorSummary::Topic& topic : summary.topics) {
    if (!topic.follows) continue;
    summary.partitions += topic.partitions;
    summary.lag_records += topic.lag_records;
    summary.lag_ms = std::max(summary.lag_ms, topic.lag_ms);
    summary.missed += topic.missed;
    if (summary.state != MirrorState::paused)
      summary.unreported_partitions +=
          std::max<std::int64_t>(topic.partitions - topic.reported_partitions, 0);
  }
  return summary;
}

}  // namespace esc::client
