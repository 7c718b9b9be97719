// Serves the state of the mirrors, merged from the reports of all nodes.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "../auth/monitoring_access.h"
#include "../handlers.h"
#include "../services.h"
#include "esc/base/wall_clock.h"
#include "esc/monitor/mirror_json.h"
#include "page.h"

namespace esc::http {

namespace {

using DescribedMirrors = client::Reply<wire::DescribeMirrorsResponse>;
using monitor::MirrorTopicRow;

constexpr Nanos kMirrorProgressWithin = 2 * kSecond;

struct NodeProgress {
  std::int32_t node = -1;
  client::Reply<wire::MirrorProgressResponse> reply{};  // has no memory if the node did not respond
};

Task<Outcome<DescribedMirrors>> describe_mirrors(Call& call) {
  const wire::DescribeMirrorsRequest request;
  auto reply =
      co_await call.kafka.ask<wire::DescribeMirrorsResponse>(async_client::Place::any_node(), request);
  if (!reply) co_return std::unexpected(reply.error());
  const wire::ErrorCode code = reply->message.error_code;
  if (code == wire::ErrorCode::cluster_authorization_failed)
    co_return reject(403, 40301,
                     "this request requires the Alter permission on the cluster, because a mirror names "
                     "topics and consumer groups regardless of their ACLs");
  if (code != wire::ErrorCode::none) co_return std::unexpected(async_client::error_of(code, "the mirrors"));
  co_return std::move(reply);
}

Task<void> ask_mirror_progress(Kafka& kafka, std::string address, NodeProgress& progress) {
  const auto lease = co_await kafka.connect(address);
  if (!lease) co_return;
  const wire::MirrorProgressRequest request;
  auto reply = co_await (*lease)->call<wire::MirrorProgressResponse>(request, kMirrorProgressWithin);
  if (reply && reply->message.error_code == wire::ErrorCode::none) progress.reply = std::move(*reply);
}

// Queries the nodes in parallel, except those that the cluster state knows to be down.
Task<Outcome<std::vector<NodeProgress>>> collect_mirror_progress(Call& call) {
  const auto state = co_await require_state(call);
  if (!state) co_return std::unexpected(state.error());
  const Json& listed = state->at("nodes");
  std::vector<NodeProgress> nodes(listed.size());
  Tasks asking;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].node = listed[i]["id"].get<std::int32_t>();
    if (listed[i]["answers"] == true)
      asking.run(ask_mirror_progress(call.kafka, listed[i]["address"].get<std::string>(), nodes[i]));
  }
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::nanoseconds(kMirrorProgressWithin);
  while (asking.count() > 0 && std::chrono::steady_clock::now() < deadline)
    co_await call.kafka.pause(2 * kMillisecond);
  co_return std::move(nodes);
}

client::MirrorSummary mirror_summary_of(const client::DescribedMirror& mirror,
                                        const std::vector<NodeProgress>& nodes) {
  std::vector<client::NodeMirrorReport> reports;
  for (const NodeProgress& each : nodes) {
    const auto& reported = each.reply->mirrors;
    const auto found = std::ranges::find(reported, mirror.definition.id, &client::MirrorReport::id);
    reports.push_back({.node = each.node,
                       .failure = each.reply.memory == nullptr ? "the node did not respond" : "",
                       .mirror = found == reported.end() ? nullptr : &*found});
  }
  return client::summarize_mirror(mirror, reports);
}

void sort_mirror_topics(std::vector<MirrorTopicRow>& rows, const RowOrder& order) {
  if (order.by == "name") return order.sort(rows, &MirrorTopicRow::name);
  if (order.by == "state") return order.sort(rows, &MirrorTopicRow::state);
  order.sort(rows, order.by == "partitions"    ? &MirrorTopicRow::partitions
                   : order.by == "lag_records" ? &MirrorTopicRow::lag_records
                   : order.by == "lag_ms"      ? &MirrorTopicRow::lag_ms
                                               : &MirrorTopicRow::missed);
}

Task<HandlerResult> mirrors_page(Call& call) {
  const auto described = co_await describe_mirrors(call);
  if (!described) co_return std::unexpected(described.error());
  Json list = Json::array();
  if (!described->message.mirrors.empty()) {
    const auto nodes = co_await collect_mirror_progress(call);
    if (!nodes) co_return std::unexpected(nodes.error());
    for (const client::DescribedMirror& mirror : described->message.mirrors)
      list.push_back(monitor::mirror_json(mirror.definition, mirror_summary_of(mirror, *nodes)));
  }
  co_return json_response({{"at", wall_ms()}, {"mirrors", std::move(list)}});
}

Task<HandlerResult> mirror_page(Call& call) {
  Fields query(call.query);
  Page page = Page::in(query);
  const RowOrder order =
      RowOrder::in(query, {"name", "state", "partitions", "lag_records", "lag_ms", "missed"});
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const auto described = co_await describe_mirrors(call);
  if (!described) co_return std::unexpected(described.error());
  const auto& mirrors = described->message.mirrors;
  const auto mirror = std::ranges::find_if(
      mirrors, [&](const client::DescribedMirror& each) { return each.definition.name == call.parts[0]; });
  if (mirror == mirrors.end())
    co_return reject(404, 40403, fmt::format("there is no mirror {}", call.parts[0]));
  const auto nodes = co_await collect_mirror_progress(call);
  if (!nodes) co_return std::unexpected(nodes.error());
  const client::MirrorSummary summary = mirror_summary_of(*mirror, *nodes);
  Json json = monitor::mirror_json(mirror->definition, summary);
  monitor::add_mirror_problems(json, summary);
  std::vector<MirrorTopicRow> rows = monitor::mirror_topic_rows(summary);
  sort_mirror_topics(rows, order);
  json["topics"] = Json::array();
  for (const MirrorTopicRow* const row : page.of(rows, &MirrorTopicRow::name))
    json["topics"].push_back(row->json());
  json["found"] = page.found;
  json["at"] = wall_ms();
  co_return json_response(json);
}

}  // namespace

Task<HandlerResult> api_mirrors(Call& call) {
  return call.services.shared.respond(call, mirrors_page);
}

Task<HandlerResult> api_mirror(Call& call) {
  return call.services.shared.respond(call, mirror_page);
}

}  // namespace esc::http
