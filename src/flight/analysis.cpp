#include "analysis.h"

#include <algorithm>
#include <utility>

namespace esc::flight {
namespace {

std::int32_t to_us(Nanos duration) {
  return static_cast<std::int32_t>(std::clamp<Nanos>(duration / kMicrosecond, 0, INT32_MAX));
}

std::int32_t number_of(NodeId node) {
  return static_cast<std::int32_t>(node.value());
}

// Cores read their clocks at different moments, so a time may precede that of an earlier step.
class SpanBuilder {
 public:
  SpanBuilder(const Timeline& timeline, RecordedRequest& request)
      : started_(timeline.started), request_(request) {}

  void until(Nanos time, Stage stage, NodeId node = NodeId(0)) {
    const std::int32_t end = std::clamp(to_us(time - started_), reached_us_, request_.latency_us);
    const Span span{stage, node == NodeId(0) ? request_.node : number_of(node), end - reached_us_};
    reached_us_ = end;
    if (span.duration_us == 0) return;
    std::vector<Span>& spans = request_.spans;
    if (spans.empty() || spans.back().stage != stage || spans.back().node != span.node)
      return spans.push_back(span);
    spans.back().duration_us += span.duration_us;
  }

 private:
  Nanos started_;
  RecordedRequest& request_;
  std::int32_t reached_us_ = 0;
};

// Follows the replica that completed the majority. A slower replica delays nothing.
void add_append_spans(SpanBuilder& spans, const AppendTimes& append) {
  const FrameTimes& frame = append.frame;
  spans.until(append.reached, Stage::other_core);
  spans.until(append.released, Stage::transaction);
  spans.until(append.appended, Stage::ring);
  if (append.committed == 0) return spans.until(append.finished, Stage::quorum);
  spans.until(frame.sealed, Stage::disk);  // a frame stays open only while the WAL is busy
  if (frame.follower != NodeId(0)) {
    spans.until(frame.sent, Stage::flow_control, frame.follower);
    spans.until(append.committed - frame.follower_write, Stage::replication, frame.follower);
  }
  spans.until(append.committed, Stage::disk, frame.follower);
  spans.until(append.finished, append.awaited == NodeId(0) ? Stage::transaction : Stage::min_insync,
              append.awaited);
}

void add_spans(const Timeline& timeline, RecordedRequest& request) {
  SpanBuilder spans(timeline, request);
  spans.until(timeline.dispatched, Stage::queue);
  spans.until(timeline.validated, Stage::validation);
  if (timeline.append.reached != 0) add_append_spans(spans, timeline.append);
  spans.until(timeline.gathered, timeline.api == Api::fetch ? Stage::read : Stage::other_core);
  spans.until(timeline.completed, Stage::quorum);  // an error response waits to name the new leader
  spans.until(timeline.sent, Stage::response);
}

// All cores share the disk, so their background work counts. Other events count only on the request's cores.
std::optional<Extent> find_event(Event event, const Timeline& timeline, const Surroundings& around) {
  std::optional<Extent> longest;
  for (CoreId core(0); core.value() < around.cores.size(); ++core) {
    const bool is_used =
        core == around.core || (timeline.append.reached != 0 && core == timeline.append.core);
    if (!is_used && event > Event::file_writes) continue;
    const auto found = around.cores[core.value()].during(event, timeline.started, timeline.sent);
    if (found && (!longest || found->active > longest->active)) longest = found;
  }
  return longest;
}

void add_events(const Timeline& timeline, const Surroundings& around, RecordedRequest& request) {
  const auto add = [&](Event event, const Extent& extent) {
    const std::int32_t end = std::min(to_us(extent.end - timeline.started), request.latency_us);
    const std::int32_t begin = std::min(to_us(extent.begin - timeline.started), end);
    request.events.push_back({event, begin, end, std::min(to_us(extent.active), end - begin)});
  };
  if (const FrameTimes& frame = timeline.append.frame; timeline.append.reached != 0 && frame.submitted != 0) {
    add(Event::frame_open, {frame.opened, frame.sealed, INT64_MAX});
    add(Event::wal_write, {std::max(frame.sealed, frame.submitted),
                           frame.durable == 0 ? timeline.sent : frame.durable, INT64_MAX});
  }
  for (auto number = static_cast<std::size_t>(Event::election); number < kEvents; ++number) {
    const auto event = static_cast<Event>(number);
    if (const auto found = find_event(event, timeline, around)) add(event, *found);
  }
}

std::int32_t active_us(const RecordedRequest& request, Event event) {
  const auto found = std::ranges::find(request.events, event, &Overlap::event);
  return found == request.events.end() ? 0 : found->active_us;
}

// Returns the time in which the request needed something other than a data core. A core that was late or busy
// during this time did not delay the request.
Nanos time_elsewhere(const Timeline& timeline) {
  const auto between = [](Nanos from, Nanos to) { return from == 0 ? 0 : std::max<Nanos>(to - from, 0); };
  const AppendTimes& append = timeline.append;
  const Nanos outside =
      between(timeline.dispatched, timeline.validated) + between(timeline.gathered, timeline.sent);
  if (append.reached == 0) return outside;
  return outside + between(append.reached, append.appended) +
         between(std::max(append.appended, append.frame.sealed), append.polled) +
         between(append.committed, append.finished);
}

std::optional<Stage> stall_of_core(const Timeline& timeline, const RecordedRequest& request) {
  const auto dominates = [&](Event event) { return active_us(request, event) > request.latency_us / 2; };
  if (dominates(Event::paused)) return dominates(Event::steal) ? Stage::steal : Stage::paused;
  if (time_elsewhere(timeline) > timeline.latency() / 2) return std::nullopt;
  if (dominates(Event::run_queue)) return Stage::cpu;
  if (dominates(Event::steal)) return Stage::steal;
  if (dominates(Event::long_iteration)) return Stage::event_loop;
  // The recorder's thread sleeps through a short pause, but the data core finds input that has waited.
  if (dominates(Event::late_wake_up)) return Stage::paused;
  return std::nullopt;
}

// Segment writes run nearly always under load, so they would explain nothing.
Event background_work(const RecordedRequest& request) {
  const Stage stage = request.cause.stage;
  if (request.cause.node != request.node) return Event::none;
  if (stage != Stage::disk && stage != Stage::ring && stage != Stage::read && stage != Stage::event_loop)
    return Event::none;
  for (const Event event : {Event::checkpoint, Event::file_removal, Event::compaction, Event::election}) {
    if (active_us(request, event) > request.latency_us / 2) return event;
  }
  return Event::none;
}

}  // namespace

RecordedRequest analyze(const Sample& sample, const Surroundings& around) {
  const Timeline& timeline = sample.timeline;
  const std::int32_t node = number_of(around.node);
  RecordedRequest request{
      .start_us = (timeline.started + around.wall_offset) / kMicrosecond,
      .latency_us = to_us(timeline.latency()),
      .before_us = to_us(timeline.started - timeline.first_byte),
      .weight = sample.weight,
      .cause = {.api = timeline.api, .node = node, .threshold_us = to_us(sample.threshold)},
      .node = node,
      .core = static_cast<std::int16_t>(around.core.value()),
      .bytes = timeline.bytes};
  if (timeline.append.reached != 0)
    request.raft_group = static_cast<std::int16_t>(timeline.append.group.value());
  for (const Budget& topic : timeline.topics) request.topics.push_back(topic.topic);
  request.spans.reserve(6);
  request.events.reserve(6);
  add_spans(timeline, request);
  add_events(timeline, around, request);
  if (const auto stall = stall_of_core(timeline, request)) {
    request.cause.stage = *stall;
  } else if (!request.spans.empty()) {
    const Span& longest = *std::ranges::max_element(request.spans, {}, &Span::duration_us);
    request.cause.stage = longest.stage;
    request.cause.node = longest.node;
  }
  request.cause.during = background_work(request);
  return request;
}

}  // namespace esc::flight
