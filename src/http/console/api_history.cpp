// Serves the last 24 hours of cluster measurements that this node has recorded.
#include <algorithm>

#include "../auth/monitoring_access.h"
#include "../handlers.h"
#include "../services.h"
#include "esc/async_client/groups.h"
#include "esc/base/sorting.h"
#include "esc/base/wall_clock.h"
#include "esc/monitor/chart_data.h"

namespace esc::http {

namespace {

using ops::History;

constexpr std::int64_t kHoursMax = 24;
constexpr std::int64_t kPoints = 288;
constexpr std::int64_t kChartedGroupsMax = 10;

// The recorded lag of a consumer group is the sum over all topics that it had at the time.
WallMs lag_hidden_until(const monitor::Survey& survey, const std::string& group,
                        const monitor::Permissions& permissions) {
  if (permissions.describes_all(auth::ResourceType::topic)) return 0;
  const auto facts = survey.group(group, permissions);
  return facts ? facts->same_topics_since.value_or(INT64_MAX) : INT64_MAX;
}

Json lag_series_json(const monitor::ChartData& chart, const monitor::Survey& survey, const std::string& group,
                     const monitor::Permissions& permissions) {
  Json all = chart.group(group);
  for (Json& series : all) chart.hide(series, lag_hidden_until(survey, group, permissions));
  return all;
}

Json most_lagging_json(const monitor::ChartData& chart, const monitor::Survey& survey, std::int64_t count,
                       const monitor::Permissions& permissions) {
  using Row = std::pair<std::int64_t, std::string>;
  std::vector<Row> rows;
  for (const auto& [name, group] : survey.groups(permissions)) rows.emplace_back(group.lag_events, name);
  sort_by(rows, std::greater(), &Row::first);
  rows.resize(std::min(rows.size(), static_cast<std::size_t>(count)));
  Json list = Json::array();
  for (const auto& [lag, name] : rows)
    list.push_back({{"group", name}, {"series", lag_series_json(chart, survey, name, permissions)}});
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
  const auto minutes = query.number("minutes", 1, History::kMinutes);
  if (minutes && query.has("hours")) query.reject_field("minutes", "cannot be combined with hours");
  const std::int64_t top_groups = query.number("top_groups", 0, kChartedGroupsMax).value_or(0);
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
  const monitor::ChartData chart(*survey.history(),
                                 minutes ? monitor::TimeAxis::finest(*minutes, points, wall_ms())
                                         : monitor::TimeAxis::by_minute(hours * 60, points, wall_ms()));
  Json json = group.empty() && topic.empty() ? chart.cluster(survey.nodes()) : chart.frame();
  if (!*watches) json["marks"] = Json::array();
  if (!group.empty()) {
    json["series"] = lag_series_json(chart, survey, group, *permissions);
  } else if (!topic.empty()) {
    json["series"] = chart.topic(topic);
    if (!permissions->sees_size_of(topic)) chart.hide(json["series"]["bytes"]);
  } else if (!permissions->sees_total_lag()) {
    for (const monitor::Series& lag : monitor::kLagSeries) chart.hide(json["series"][std::string(lag.name)]);
  }
  if (top_groups > 0) json["groups"] = most_lagging_json(chart, survey, top_groups, *permissions);
  co_return json_response(json);
}

}  // namespace

Task<HandlerResult> api_history(Call& call) {
  return call.services.shared.respond(call, history_page);
}

}  // namespace esc::http
