#include "slow_section.h"

#include <algorithm>
#include <utility>

#include "esc/broker/process_inspector.h"

namespace esc::broker {
namespace {

struct ReportCall : SideCall, RouterOwned {
  const ProcessInspector* inspector = nullptr;
  flight::Query query;
  flight::Report* report = nullptr;
  std::function<void()> then;
};

void read_report(const ReportCall& call) {
  *call.report = call.inspector->slow_requests(call.query);
}

void finish_report(const ReportCall& call) {
  call.then();
}

wire::SlowCause wire_cause(const flight::Cause& cause, std::uint64_t requests) {
  return {.api = static_cast<std::int8_t>(cause.api),
          .stage = static_cast<std::int8_t>(cause.stage),
          .node_id = cause.node,
          .during = static_cast<std::int8_t>(cause.during),
          .threshold_us = cause.threshold_us,
          .requests = static_cast<std::int64_t>(requests)};
}

}  // namespace

SlowSection::SlowSection(const wire::SlowQuery& query)
    : topic_(query.topic),
      query_{.from = query.from_ms,
             .to = query.to_ms,
             .topic = flight::hash_topic(query.topic),
             .api = static_cast<flight::Api>(query.api),
             .requests = static_cast<std::uint32_t>(std::max(query.timelines, 0))} {}

bool SlowSection::admit(CoreContext& context, const Request& request) {
  if (!topic_.empty()) {
    error_ = Access(context, request).check_topic(auth::Operation::describe, topic_);
    if (error_ == wire::ErrorCode::none && context.cluster().current() &&
        context.cluster().find(topic_) == nullptr)
      error_ = wire::ErrorCode::unknown_topic_or_partition;
  }
  if (error_ == wire::ErrorCode::none && !context.options().inspector->reserve_report())
    error_ = wire::ErrorCode::throttling_quota_exceeded;
  return error_ == wire::ErrorCode::none;
}

void SlowSection::collect(CoreContext& context, std::function<void()> done) {
  auto call = std::make_unique<ReportCall>();
  call->on_file_thread = true;
  call->inspector = context.options().inspector;
  call->query = query_;
  call->report = &report_;
  call->then = std::move(done);
  context.router().call_side_thread<&read_report, &finish_report>(std::move(call));
}

std::int32_t SlowSection::index_of(flight::TopicHash topic, const ClusterView& cluster,
                                   const Access& access) {
  const auto [known, is_new] = known_topics_.try_emplace(topic, -1);
  const std::string_view name = is_new ? cluster.topic_name(topic) : "";
  if (!name.empty() && access.allows(auth::Operation::describe, auth::ResourceType::topic, name)) {
    known->second = static_cast<std::int32_t>(topic_names_.size());
    topic_names_.push_back(name);
  }
  return known->second;
}

// The slices stay valid only if the arrays do not grow.
void SlowSection::reserve_arrays() {
  const auto total = [this](auto list) {
    std::size_t size = 0;
    for (const flight::RecordedRequest& each : report_.requests) size += (each.*list).size();
    return size;
  };
  topic_indexes_.reserve(total(&flight::RecordedRequest::topics));
  spans_.reserve(total(&flight::RecordedRequest::spans));
  events_.reserve(total(&flight::RecordedRequest::events));
}

void SlowSection::describe(CoreContext& context, const Request& request, wire::NodeStatusResponse& response) {
  const Access access(context, request);
  const bool is_denied =
      !topic_.empty() && !access.allows(auth::Operation::describe, auth::ResourceType::topic, topic_);
  response.slow_error = is_denied ? wire::ErrorCode::topic_authorization_failed : error_;
  if (response.slow_error != wire::ErrorCode::none) return;
  for (const auto& [cause, count] : report_.causes) causes_.push_back(wire_cause(cause, count));
  reserve_arrays();
  for (const flight::RecordedRequest& each : report_.requests) {
    const std::size_t first_topic = topic_indexes_.size();
    for (const flight::TopicHash topic : each.topics) {
      if (const std::int32_t index = index_of(topic, context.cluster(), access); index >= 0)
        topic_indexes_.push_back(index);
    }
    for (const flight::Span& span : each.spans)
      spans_.push_back({static_cast<std::int8_t>(span.stage), span.node, span.duration_us});
    for (const flight::Overlap& overlap : each.events)
      events_.push_back(
          {static_cast<std::int8_t>(overlap.event), overlap.begin_us, overlap.end_us, overlap.active_us});
    timelines_.push_back({.start_us = each.start_us,
                          .latency_us = each.latency_us,
                          .before_us = each.before_us,
                          .cause = wire_cause(each.cause, each.weight),
                          .core = each.core,
                          .raft_group = each.raft_group,
                          .bytes = static_cast<std::int32_t>(each.bytes),
                          .topics = std::span(topic_indexes_).subspan(first_topic),
                          .spans = std::span(spans_).last(each.spans.size()),
                          .events = std::span(events_).last(each.events.size())});
  }
  response.recorded_since_ms = report_.recorded_since;
  response.slow_causes = causes_;
  response.slow_timelines = timelines_;
  response.slow_topics = topic_names_;
}

}  // namespace esc::broker
