// Serves the cluster's current state, once or every second. Also serves /metrics if it needs authentication.
#include "../auth/monitoring_access.h"
#include "../handlers.h"
#include "../services.h"
#include "../stream.h"
#include "esc/monitor/metrics_filter.h"

namespace esc::http {

namespace {

constexpr Nanos kPause = 1 * kSecond;
constexpr Nanos kTopicsAgeMax = 10 * kSecond;

// The list of nodes is empty unless a broker has confirmed that the user may describe the cluster.
void add_load(Json& state, const monitor::LoadMeter& load) {
  for (Json& node : state["nodes"])
    node["load"] =
        (node["answers"] == true ? load.node(node["id"].get<std::int32_t>()) : monitor::Load()).json();
  state["load"] = (state["nodes"].empty() ? monitor::Load() : load.cluster()).json();
}

Task<Json> state_of(Call& call) {
  // A node without a quorum cannot list topics, but must still report the state.
  const auto topics = co_await call.services.catalog.available_topics(kTopicsAgeMax);
  Json state = co_await call.services.state.newest();
  state["topics"] = topics ? Json(topics->rows.size()) : Json(nullptr);
  state["internal_topics"] = json::or_null(topics ? topics->internal_topics : -1);
  state["internal_partitions"] = json::or_null(topics ? topics->internal_partitions : -1);
  add_load(state, call.services.shared_services.survey.load());
  state["kafka"] = call.services.options.kafka_address();
  state["may_change"] = call.services.options.access.changes;
  co_return std::move(state);
}

}  // namespace

Task<HandlerResult> api_state(Call& call) {
  const Json state = co_await state_of(call);
  co_return json_response(state);
}

Task<Outcome<void>> stream_state(Call& call, ops::HttpExchange& exchange) {
  const auto place = HttpStreamSlot::take(call.services);
  if (!place) co_return std::unexpected(place.error());
  Stream stream(call, exchange);
  bool open = co_await stream.open();
  while (open) {
    const Json state = co_await state_of(call);
    std::vector<Message> messages;
    messages.push_back({.event = "state", .data = json::text_of(state)});
    open = co_await stream.send(messages);
    co_await call.kafka.pause(kPause);
  }
  co_return Outcome<void>();
}

Task<HandlerResult> metrics_page(Call& call) {
  const auto allowed = co_await require_monitoring_access(call);
  if (!allowed) co_return std::unexpected(allowed.error());
  const auto permissions = co_await permissions_of(call.services);
  ops::HttpResponse page = call.services.options.metrics_page();
  page.body = monitor::visible_metrics(page.body, *permissions);
  co_return std::move(page);
}

}  // namespace esc::http
