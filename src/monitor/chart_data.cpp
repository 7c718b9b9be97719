#include "esc/monitor/chart_data.h"

#include <fmt/format.h>

#include <cmath>

#include "esc/base/sorting.h"

namespace esc::monitor {

namespace {

using ops::History;
using ops::RecentHistory;

TimeAxis axis_in(std::int64_t unit_ms, std::int64_t minutes, std::int64_t points_max, WallMs last) {
  const std::int64_t units = minutes * History::kMinuteMs / unit_ms;
  const std::int64_t step = (units + points_max - 1) / points_max;
  TimeAxis axis{
      .step_ms = step * unit_ms, .points = units / step, .reads_ticks = unit_ms == RecentHistory::kTickMs};
  axis.begin = (last / axis.step_ms + 1 - axis.points) * axis.step_ms;
  return axis;
}

Json mark_json(const History::Mark& mark) {
  Json json = {{"at", mark.at}};
  std::string text;
  if (mark.kind == kMarkElection) {
    text = fmt::format("Node {} leads Raft group {}", mark.node, mark.group);
    if (mark.before >= 0 && mark.before != mark.node)
      text += fmt::format(" (previous leader: node {})", mark.before);
  } else {
    text =
        fmt::format("Node {} {}", mark.node, mark.kind == kMarkBack ? "is up again" : "became unreachable");
  }
  json["kind"] = mark.kind == kMarkElection ? "election" : mark.kind == kMarkBack ? "back" : "lost";
  json["node"] = json::or_null(mark.node);
  json["before"] = json::or_null(mark.before);
  json["group"] = json::or_null(mark.group);
  json["text"] = text;
  return json;
}

}  // namespace

TimeAxis TimeAxis::by_minute(std::int64_t minutes, std::int64_t points_max, WallMs now) {
  return axis_in(History::kMinuteMs, minutes, points_max, now);
}

TimeAxis TimeAxis::finest(std::int64_t minutes, std::int64_t points_max, WallMs now) {
  if (minutes * History::kTicksPerMinute > RecentHistory::kTicks) return by_minute(minutes, points_max, now);
  return axis_in(RecentHistory::kTickMs, minutes, points_max, now - RecentHistory::kTickMs);
}

Json measured_json(double value) {
  return std::isnan(value) ? Json(nullptr) : Json(std::round(value * 1000) / 1000);
}

Json ChartData::read(std::span<const Series> all,
                     const std::function<std::string(std::string_view)>& stored_name) const {
  const std::int64_t unit_ms = axis_.reads_ticks ? RecentHistory::kTickMs : History::kMinuteMs;
  const std::int64_t first = axis_.begin / unit_ms;
  const auto step = static_cast<std::size_t>(axis_.step_ms / unit_ms);
  const std::size_t count = static_cast<std::size_t>(axis_.points) * step;
  Json json = Json::object();
  for (const Series& one : all)
    json[std::string(one.name)] = Json::array();  // a growing object copies its members
  for (const Series& one : all) {
    const std::string name = stored_name(one.name);
    const std::vector<double> values =
        axis_.reads_ticks ? history_.read_recent(name, first, count) : history_.read(name, first, count);
    Json& points = json[std::string(one.name)];
    for (std::size_t at = 0; at < count; at += step)
      points.push_back(measured_json(aggregate(std::span(values).subspan(at, step), one.over_time)));
  }
  return json;
}

// Sorts the marks by time, because an election may be recorded after a node failure that happened later.
Json ChartData::frame() const {
  Json json = {{"begin", axis_.begin}, {"step_ms", axis_.step_ms}, {"points", axis_.points}};
  std::vector<History::Mark> marks = history_.marks();
  sort_by(marks, std::less(), &History::Mark::at);
  json["marks"] = Json::array();
  for (const History::Mark& mark : marks) {
    if (mark.at >= axis_.begin) json["marks"].push_back(mark_json(mark));
  }
  return json;
}

Json ChartData::cluster(std::span<const std::int32_t> nodes) const {
  const auto same = [](std::string_view what) { return std::string(what); };
  Json json = frame();
  json["series"] = read(kNodeSeries, same);
  json["series"].update(read(kLagSeries, same));
  json["nodes"] = Json::array();
  for (const std::int32_t node : nodes) {
    Json one = {{"id", node}};
    one["series"] = read(kNodeSeries, [node](std::string_view what) { return node_series(node, what); });
    json["nodes"].push_back(std::move(one));
  }
  return json;
}

Json ChartData::group(std::string_view name) const {
  return read(kLagSeries, [name](std::string_view what) { return group_series(name, what); });
}

Json ChartData::topic(std::string_view name) const {
  return read(kTopicSeries, [name](std::string_view what) { return topic_series(name, what); });
}

// A tick can have the value of its whole minute.
void ChartData::hide(Json& points, WallMs until) const {
  WallMs begin = axis_.begin;
  for (Json& point : points) {
    if (begin - begin % History::kMinuteMs <= until) point = nullptr;
    begin += axis_.step_ms;
  }
}

}  // namespace esc::monitor
