#include "esc/monitor/mirror_json.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "esc/base/text.h"

namespace esc::monitor {

namespace {

using client::MirrorSummary;

template <class Items, class Render>
Json mirror_list_json(const Items& items, const Render& render) {
  Json list = Json::array();
  for (const auto& item : items) {
    if (list.size() == kMirrorListMax) break;
    list.push_back(render(item));
  }
  return list;
}

// An outage of the source causes the same problem in every topic, so equal messages share one entry.
Json mirror_problems_json(const std::vector<MirrorSummary::Problem>& problems) {
  using PartitionsByTopic = std::map<std::string_view, std::vector<std::int32_t>>;
  std::map<std::pair<bool, std::string_view>, PartitionsByTopic> causes;  // stopped partitions come first
  for (const MirrorSummary::Problem& problem : problems) {
    std::vector<std::int32_t>& partitions = causes[{!problem.stopped, problem.message}][problem.topic];
    partitions.insert(partitions.end(), problem.partitions.begin(), problem.partitions.end());
  }
  return mirror_list_json(causes, [](const auto& cause) {
    Json topics = Json::array();
    std::size_t partitions = 0;
    for (const auto& topic : cause.second) {
      partitions += topic.second.size();
      if (topics.size() < kMirrorProblemTopicsMax) topics.push_back(utf8(topic.first));
    }
    return Json{{"stopped", !cause.first.first},
                {"message", utf8(cause.first.second)},
                {"partition_count", partitions},
                {"topic_count", cause.second.size()},
                {"topics", std::move(topics)}};
  });
}

}  // namespace

Json mirror_json(const wire::MirrorDefinition& mirror, const MirrorSummary& summary) {
  std::int64_t stopped = 0;
  std::int64_t retrying = 0;
  for (const MirrorSummary::Problem& problem : summary.problems)
    (problem.stopped ? stopped : retrying) += std::ssize(problem.partitions);
  const bool is_measured = summary.state == client::MirrorState::following &&
                           (summary.partitions == 0 || summary.unreported_partitions < summary.partitions);
  const auto measured = [&](std::int64_t value) { return json::or_null(is_measured ? value : -1); };
  const auto following = std::ranges::count(summary.topics, true, &MirrorSummary::Topic::follows);
  return {{"name", utf8(mirror.name)},
          {"state", client::mirror_state_name(summary.state)},
          {"source", utf8(mirror.source)},
          {"source_cluster_id", utf8(mirror.cluster_id)},
          {"following_topics", following},
          {"promoted_topics", std::ssize(summary.topics) - following},
          {"partitions", summary.partitions},
          {"lag_records", measured(summary.lag_records)},
          {"lag_ms", measured(summary.lag_ms)},
          {"missed", measured(summary.missed)},
          {"complete_at_ms", json::or_null(summary.complete_at_ms)},
          {"counts",
           {{"stopped_partitions", stopped},
            {"retrying_partitions", retrying},
            {"unreported_partitions", summary.unreported_partitions},
            {"source_errors", summary.source_errors.size()},
            {"unreachable_nodes", summary.unreachable_nodes.size()},
            {"not_copied", summary.not_copied.size()},
            {"security_problems", summary.security_problems.size()},
            {"written_topics", summary.written_topics.size()},
            {"setting_notes", summary.setting_notes.size()}}}};
}

void add_mirror_problems(Json& json, const MirrorSummary& summary) {
  json["round_held_by"] = utf8(summary.round_held_by);
  json["problems"] = mirror_problems_json(summary.problems);
  json["source_errors"] = mirror_list_json(summary.source_errors, [](const client::MirrorNodeError& error) {
    return Json{{"node", error.node}, {"message", utf8(error.message)}};
  });
  json["unreachable_nodes"] = mirror_list_json(
      summary.unreachable_nodes, [](const client::MirrorNodeError& error) { return error.node; });
  json["not_copied"] = mirror_list_json(summary.not_copied, [](const client::MirrorObstacle& item) {
    return Json{{"kind", item.kind}, {"name", utf8(item.name)}, {"reason", utf8(item.reason)}};
  });
  json["security_problems"] = mirror_list_json(summary.security_problems, utf8);
  json["written_topics"] = mirror_list_json(summary.written_topics, utf8);
  json["setting_notes"] = mirror_list_json(summary.setting_notes, utf8);
}

Json MirrorTopicRow::json() const {
  constexpr std::array<std::string_view, 6> kNames{"promoted",   "paused",   "following",
                                                   "unreported", "retrying", "stopped"};
  return {{"name", utf8(name)},
          {"state", kNames[std::to_underlying(state)]},
          {"partitions", partitions},
          {"lag_records", json::or_null(lag_records)},
          {"lag_ms", json::or_null(lag_ms)},
          {"missed", json::or_null(missed)}};
}

std::vector<MirrorTopicRow> mirror_topic_rows(const MirrorSummary& summary) {
  using enum MirrorTopicRow::State;
  std::vector<MirrorTopicRow> rows;
  for (const MirrorSummary::Topic& topic : summary.topics) {
    MirrorTopicRow& row =
        rows.emplace_back(MirrorTopicRow{.name = topic.name, .partitions = topic.partitions});
    if (!topic.follows || summary.state == client::MirrorState::paused) {
      row.state = topic.follows ? paused : promoted;
      continue;
    }
    if (topic.reported_partitions < topic.partitions) row.state = unreported;
    if (topic.reported_partitions == 0) continue;
    row.lag_records = topic.lag_records;
    row.lag_ms = topic.lag_ms;
    row.missed = topic.missed;
  }
  for (const MirrorSummary::Problem& problem : summary.problems) {
    const auto row = std::ranges::lower_bound(rows, problem.topic, {}, &MirrorTopicRow::name);
    // A report may be older than a promotion or a pause.
    if (row != rows.end() && row->name == problem.topic && row->state >= following)
      row->state = std::max(row->state, problem.stopped ? stopped : retrying);
  }
  return rows;
}

}  // namespace esc::monitor
