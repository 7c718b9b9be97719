#include "esc/client/latency_json.h"

#include <utility>

#include "esc/json/json.h"

namespace esc::client {
namespace {

using json::Json;

Json during_json(flight::Event event) {
  return event == flight::Event::none ? Json() : Json(name_of(event));
}

Json finding_json(const flight::Finding& finding) {
  return {{"api", api_name(finding.api)}, {"stage", name_of(finding.stage)},
          {"node", finding.node},         {"requests", finding.requests},
          {"total", finding.total},       {"during", during_json(finding.during)},
          {"sentence", finding.sentence}, {"advice", advice_for(finding)}};
}

Json timeline_json(const SlowRequests& slow, const flight::RecordedRequest& request) {
  Json spans = Json::array();
  for (const flight::Span& span : request.spans) {
    spans.push_back({{"stage", name_of(span.stage)},
                     {"node", span.node},
                     {"duration_us", span.duration_us},
                     {"text", phrase_of(span.stage, span.node)}});
  }
  Json events = Json::array();
  for (const flight::Overlap& each : request.events) {
    events.push_back({{"event", name_of(each.event)},
                      {"begin_us", each.begin_us},
                      {"end_us", each.end_us},
                      {"active_us", each.active_us},
                      {"text", phrase_of(each.event)}});
  }
  const flight::Cause& cause = request.cause;
  return {{"api", api_name(cause.api)},
          {"start_us", request.start_us},
          {"latency_us", request.latency_us},
          {"before_us", request.before_us},
          {"threshold_us", cause.threshold_us},
          {"weight", request.weight},
          {"stage", name_of(cause.stage)},
          {"stage_node", cause.node},
          {"during", during_json(cause.during)},
          {"text", phrase_of(cause.stage, cause.node)},
          {"node", request.node},
          {"core", request.core},
          {"raft_group", json::or_null(request.raft_group)},
          {"bytes", request.bytes},
          {"topics", slow.topics_of(request)},
          {"spans", std::move(spans)},
          {"events", std::move(events)}};
}

Json window_json(const flight::BudgetCount& count) {
  return {{"requests", count.requests}, {"over", count.over}, {"holds", count.holds()}};
}

std::string text_with_missing(Json object, const MissingNodes& missing, JsonLayout layout) {
  object["missing"] = Json::array();
  for (const auto& [node, reason] : missing)
    object["missing"].push_back({{"node", node}, {"reason", reason}});
  return object.dump(std::to_underlying(layout), ' ', false, Json::error_handler_t::replace);
}

}  // namespace

std::string json_text(const SlowRequests& slow, JsonLayout layout) {
  Json object = {{"from_ms", slow.from}, {"to_ms", slow.to == INT64_MAX ? Json() : Json(slow.to)}};
  for (const char* list : {"causes", "requests", "nodes"}) object[list] = Json::array();
  for (const flight::Finding& finding : summarize(slow.report))
    object["causes"].push_back(finding_json(finding));
  for (const auto& request : slow.report.requests) object["requests"].push_back(timeline_json(slow, request));
  for (const auto& [node, since] : slow.recorded_since)
    object["nodes"].push_back({{"node", node}, {"recorded_since_ms", since}});
  return text_with_missing(std::move(object), slow.missing, layout);
}

std::string json_text(const LatencyBudgets& merged, JsonLayout layout) {
  Json object = {{"budgets", Json::array()}};
  for (const LatencyBudget& budget : merged.budgets) {
    object["budgets"].push_back({{"node", json::or_null(budget.node)},
                                 {"topic", budget.topic.empty() ? Json() : Json(budget.topic)},
                                 {"budget_us", budget.limit_us},
                                 {"hour", window_json(budget.hour)},
                                 {"day", window_json(budget.day)}});
  }
  return text_with_missing(std::move(object), merged.missing, layout);
}

}  // namespace esc::client
