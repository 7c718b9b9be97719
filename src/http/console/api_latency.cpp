// Serves the data of the nodes' flight recorders: slow requests and the use of latency budgets.
#include <fmt/format.h>

#include <utility>

#include "../auth/monitoring_access.h"
#include "../handlers.h"
#include "../services.h"
#include "esc/base/wall_clock.h"
#include "esc/client/latency_json.h"

namespace esc::http {

namespace {

constexpr Nanos kSlowRequestsWithin = 8 * kSecond;
constexpr std::int64_t kSlowMinutesMax = 7 * 24 * 60;
constexpr std::int64_t kTimelinesPerPageMax = 200;

wire::SlowQuery wanted_slow_query(Fields& query) {
  const auto minutes = query.number("minutes", 1, kSlowMinutesMax);
  const auto from = query.number("from_ms");
  const auto to = query.number("to_ms");
  if (minutes && from) query.reject_field("minutes", "cannot be combined with from_ms");
  if (from && to && *to <= *from) query.reject_field("to_ms", "must be greater than from_ms");
  const auto api = query.text("api");
  if (api && *api != "produce" && *api != "fetch") query.reject_field("api", "must be produce or fetch");
  using flight::Api;
  return {
      .from_ms = from.value_or(to.value_or(wall_ms()) - minutes.value_or(60) * 60'000),
      .to_ms = to.value_or(INT64_MAX),
      .api = static_cast<std::int8_t>(!api              ? Api::other
                                      : *api == "fetch" ? Api::fetch
                                                        : Api::produce),
      .timelines = static_cast<std::int32_t>(query.number("limit", 0, kTimelinesPerPageMax).value_or(20))};
}

ops::HttpResponse rendered_response(std::string text) {
  ops::HttpResponse response = json_response(Json());
  response.body = std::move(text);
  return response;
}

Task<HandlerResult> slow_requests_page(Call& call) {
  Fields query(call.query);
  wire::NodeStatusRequest request{.sections = wire::status_section::kSlowRequests,
                                  .slow_query = wanted_slow_query(query)};
  const std::string topic = query.text("topic").value_or("");
  request.slow_query.topic = topic;
  const auto node = static_cast<std::int32_t>(query.number("node", 1, INT32_MAX).value_or(-1));
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const auto listed = co_await require_state(call);
  if (!listed) co_return std::unexpected(listed.error());
  const auto nodes = co_await call.services.state.query(request, kSlowRequestsWithin, node);
  if (nodes.empty()) co_return reject(404, 40403, fmt::format("there is no node {}", node));
  const auto slow = client::merge_slow_requests(request.slow_query, monitor::State::responses_of(nodes));
  if (slow.rejection == wire::ErrorCode::cluster_authorization_failed) co_return monitoring_denied();
  if (slow.rejection != wire::ErrorCode::none)
    co_return std::unexpected(async_client::error_of(slow.rejection, "topic " + topic));
  co_return rendered_response(json_text(slow, client::JsonLayout::one_line));
}

Task<HandlerResult> latency_budgets_page(Call& call) {
  const auto listed = co_await require_state(call);
  if (!listed) co_return std::unexpected(listed.error());
  const client::LatencyBudgets budgets = co_await call.services.state.latency_budgets();
  co_return rendered_response(json_text(budgets, client::JsonLayout::one_line));
}

}  // namespace

Task<HandlerResult> api_slow_requests(Call& call) {
  return call.services.shared.respond(call, slow_requests_page);
}

Task<HandlerResult> api_latency_budgets(Call& call) {
  return call.services.shared.respond(call, latency_budgets_page);
}

}  // namespace esc::http
