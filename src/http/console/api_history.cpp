// Serves the last 24 hours of cluster measurements that this node has recorded.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <span>

#include "../auth/monitoring_access.h"
#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/groups.h"
#include "esc/base/sorting.h"
#include "esc/base/wall_clock.h"

namespace esc::http {

namespace {

using ops::History;

constexpr std::int64_t kHoursMax = 24;
constexpr std::int64_t kPoints = 288;

// The aggregation that combines per-minute values into one data point.
enum class Joined : std::uint8_t { mean, largest, smallest };

struct HistorySeries {
  std::string_view name;
  Joined joined;
};
constexpr HistorySeries kOfCluster[] = {{"events_per_second", Joined::mean},
                                        {"p99_ms", Joined::largest},
                                        {"lag_events", Joined::largest},
                                        {"lag_ms", Joined::largest}};
constexpr HistorySeries kOfNode[] = {{"p99_ms", Joined::largest},
                                     {"disk_free_bytes", Joined::smallest},
                                     {"disk_bytes", Joined::largest},
                                     {"behind_ms", Joined::largest}};
constexpr HistorySeries kOfGroup[] = {{"lag_events", Joined::largest}, {"lag_ms", Joined::largest}};
constexpr HistorySeries kOfTopic[] = {{"events_per_second", Joined::mean}, {"bytes", Joined::largest}};

// The time axis of a chart. Its data points are aligned, so their boundaries do not move between requests.
struct HistoryRange {
  std::int64_t begin = 0;  // minutes since the Unix epoch
  std::int64_t step = 1;   // minutes per data point
  std::int64_t points = 0;

  static HistoryRange of(std::int64_t hours, std::int64_t points_max) {
    HistoryRange range;
    const std::int64_t minutes = hours * 60;
    range.step = (minutes + points_max - 1) / points_max;
    range.points = minutes / range.step;
    const std::int64_t now = wall_ms() / History::kMinuteMs;
    range.begin = (now / range.step + 1 - range.points) * range.step;
    return range;
  }
};

Json point_json(std::span<const double> minutes, Joined joined) {
  double value = std::numeric_limits<double>::quiet_NaN();
  double known = 0;
  for (const double minute : minutes) {
    if (std::isnan(minute)) continue;
    ++known;
    if (known == 1) {
      value = minute;
    } else if (joined == Joined::mean) {
      value += minute;
    } else {
      value = joined == Joined::largest ? std::max(value, minute) : std::min(value, minute);
    }
  }
  if (known == 0) return nullptr;
  if (joined == Joined::mean) value /= known;
  return std::round(value * 100) / 100;
}

// `full` maps the short name of a series to its name in the history.
template <class FullName>
Json series_json(const History& history, const HistoryRange& range, std::span<const HistorySeries> all,
                 FullName full) {
  Json json = Json::object();
  const auto step = static_cast<std::size_t>(range.step);
  for (const HistorySeries& one : all) {
    const std::vector<double> minutes =
        history.read(full(one.name), range.begin, static_cast<std::size_t>(range.points) * step);
    Json values = Json::array();
    for (std::size_t at = 0; at < minutes.size(); at += step)
      values.push_back(point_json(std::span(minutes).subspan(at, step), one.joined));
    json[std::string(one.name)] = std::move(values);
  }
  return json;
}

// Replaces each data point that begins at or before `until` with null.
void hide_points(Json& points, const HistoryRange& range, WallMs until = INT64_MAX) {
  std::int64_t minute = range.begin;
  for (Json& point : points) {
    if (minute * History::kMinuteMs <= until) point = nullptr;
    minute += range.step;
  }
}

// The recorded lag of a consumer group is the sum over all topics that it had at the time.
WallMs lag_hidden_until(const monitor::Survey& survey, const std::string& group,
                        const monitor::Permissions& permissions) {
  if (permissions.describes_all(auth::ResourceType::topic)) return 0;
  const auto facts = survey.group(group, permissions);
  return facts ? facts->same_topics_since.value_or(INT64_MAX) : INT64_MAX;
}

Json mark_json(const History::Mark& mark) {
  Json json = {{"at", mark.at}};
  std::string text;
  if (mark.kind == monitor::Survey::kElection) {
    text = fmt::format("Node {} leads Raft group {}", mark.node, mark.group);
    if (mark.before >= 0 && mark.before != mark.node)
      text += fmt::format(" (previous leader: node {})", mark.before);
  } else {
    text = fmt::format("Node {} {}", mark.node,
                       mark.kind == monitor::Survey::kBack ? "is up again" : "became unreachable");
  }
  json["kind"] = mark.kind == monitor::Survey::kElection ? "election"
                 : mark.kind == monitor::Survey::kBack   ? "back"
                                                         : "lost";
  json["node"] = json::or_null(mark.node);
  json["before"] = json::or_null(mark.before);
  json["group"] = json::or_null(mark.group);
  json["text"] = text;
  return json;
}

// Sorts the marks by time, because an election may be recorded after a node failure that happened later.
Json marks_json(const History& history, const HistoryRange& range) {
  std::vector<History::Mark> marks = history.marks();
  sort_by(marks, std::less(), &History::Mark::at);
  Json list = Json::array();
  for (const History::Mark& mark : marks) {
    if (mark.at >= range.begin * History::kMinuteMs) list.push_back(mark_json(mark));
  }
  return list;
}

Json nodes_json(const History& history, const HistoryRange& range, const std::vector<std::int32_t>& nodes) {
  Json list = Json::array();
  for (const std::int32_t node : nodes) {
    const auto full = [node](std::string_view name) { return monitor::Survey::of_node(node, name); };
    Json json = {{"id", node}};
    json["series"] = series_json(history, range, kOfNode, full);
    list.push_back(std::move(json));
  }
  return list;
}

// Fails unless the user may describe the consumer group or topic, or the cluster if both are empty. Returns
// whether the user may describe the cluster.
Task<Outcome<bool>> need_to_see(Call& call, const std::string& group, const std::string& topic) {
  if (!group.empty()) {
    const auto lag = co_await async_client::lag_of(call.kafka, group);
    if (!lag) co_return std::unexpected(lag.error());
  } else if (!topic.empty()) {
    const auto metadata = co_await call.kafka.metadata_of(topic);
    if (!metadata) co_return std::unexpected(metadata.error());
  }
  const bool watches = co_await may_watch(call);
  if (!watches && group.empty() && topic.empty()) co_return monitoring_denied();
  co_return watches;
}

// Fills gaps in this node's history from another node.
Task<void> catch_up(Call& call) {
  monitor::Survey& survey = call.services.shared_services.survey;
  if (!call.request.field(kRelayedField).empty() || !survey.has_gaps()) co_return;
  ops::HttpRequest request = call.request;
  request.method = "GET";
  request.target = monitor::Survey::kOfAllMinutes;
  auto answer = co_await call.services.others.ask(request, call);
  if (!answer) co_return;
  answer->take();
  if (answer->answer.status == 200) survey.take_over(answer->answer.body);
}

Task<HandlerResult> history_page(Call& call) {
  Fields query(call.query);
  const std::int64_t hours = query.number("hours", 1, kHoursMax).value_or(kHoursMax);
  const std::int64_t points = query.number("points", 1, History::kMinutes).value_or(kPoints);
  const std::string group = query.text("group").value_or("");
  const std::string topic = query.text("topic").value_or("");
  if (!group.empty() && !topic.empty()) query.reject_field("topic", "cannot be combined with group");
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const monitor::Survey& survey = call.services.shared_services.survey;
  if (survey.history() == nullptr) co_return reject(404, 40403, "this node keeps no history");
  const auto watches = co_await need_to_see(call, group, topic);
  if (!watches) co_return std::unexpected(watches.error());
  const auto permissions = co_await permissions_of(call.services);
  // The other node filters its response for this user, and the history must get all series.
  if (*watches && permissions->sees_total_lag()) co_await catch_up(call);
  const History& history = *survey.history();
  const HistoryRange range = HistoryRange::of(hours, points);
  Json json = {{"begin", range.begin * History::kMinuteMs},
               {"step_ms", range.step * History::kMinuteMs},
               {"points", range.points}};
  json["marks"] = *watches ? marks_json(history, range) : Json::array();
  if (!group.empty()) {
    const auto full = [&](std::string_view name) { return monitor::Survey::of_group(group, name); };
    json["series"] = series_json(history, range, kOfGroup, full);
    for (Json& series : json["series"])
      hide_points(series, range, lag_hidden_until(survey, group, *permissions));
  } else if (!topic.empty()) {
    const auto full = [&](std::string_view name) { return monitor::Survey::of_topic(topic, name); };
    json["series"] = series_json(history, range, kOfTopic, full);
    if (!permissions->sees_size_of(topic)) hide_points(json["series"]["bytes"], range);
  } else {
    const auto full = [](std::string_view name) { return name; };
    json["series"] = series_json(history, range, kOfCluster, full);
    if (!permissions->sees_total_lag()) {
      for (const HistorySeries& lag : kOfGroup) hide_points(json["series"][std::string(lag.name)], range);
    }
    json["nodes"] = nodes_json(history, range, survey.nodes());
  }
  co_return json_response(json);
}

}  // namespace

Task<HandlerResult> api_history(Call& call) {
  return call.services.shared.respond(call, history_page);
}

}  // namespace esc::http
