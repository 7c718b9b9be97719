#include "slow_trace.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "json.h"

namespace esc::esctl {

namespace {

class TraceBuilder {
 public:
  using RequestsByStart = std::multimap<std::int64_t, const flight::RecordedRequest*>;

  explicit TraceBuilder(const client::SlowRequests& slow) : slow_(slow) {}

  void add_node(std::int32_t node, const RequestsByStart& requests) {
    node_ = node;
    add_name("process_name", 0, fmt::format("node {}", node));
    add_events(requests);
    std::vector<Track> tracks;
    for (const auto& entry : requests) {
      auto unused =
          std::ranges::find_if(tracks, [&](const Track& track) { return track.end_us < entry.first; });
      if (unused == tracks.end()) unused = tracks.insert(unused, {.id = add_track("requests")});
      unused->end_us = entry.first + entry.second->latency_us;
      add_request(unused->id, *entry.second);
    }
  }

  [[nodiscard]] std::string finish() {
    return Json::object().set("traceEvents", std::move(events_)).text() + "\n";
  }

 private:
  struct Track {
    std::int32_t id = 0;
    std::int64_t end_us = 0;
  };

  [[nodiscard]] Json trace_event(const char* phase, std::int32_t track, std::string_view name) const {
    return Json::object().set("ph", phase).set("pid", node_).set("tid", track).set("name", name);
  }
  [[nodiscard]] Json slice(std::int32_t track, std::string_view name, std::int64_t at_us,
                           std::int64_t duration_us) const {
    return trace_event("X", track, name).set("ts", at_us).set("dur", duration_us);
  }
  void add_name(const char* kind, std::int32_t track, std::string_view name) {
    events_.push(trace_event("M", track, kind).set("args", Json::object().set("name", name)));
  }
  // Perfetto would treat a track with the id of a process as that process's main thread.
  std::int32_t add_track(std::string_view name) {
    do ++last_track_;
    while (slow_.recorded_since.contains(last_track_));
    add_name("thread_name", last_track_, name);
    return last_track_;
  }

  void add_request(std::int32_t track, const flight::RecordedRequest& request) {
    Json details = Json::object();
    details.set("waited_for", phrase_of(request.cause.stage, request.cause.node))
        .set("weight", request.weight);
    details.set("bytes", request.bytes).set("core", request.core).set("raft_group", request.raft_group);
    for (const flight::Overlap& each : request.events)
      details.set(fmt::format("{}_us", name_of(each.event)), each.active_us);
    std::string name(client::api_name(request.cause.api));
    for (const std::string& topic : slow_.topics_of(request)) name.append(" ").append(topic);
    events_.push(slice(track, name, request.start_us, request.latency_us).set("args", std::move(details)));
    std::int64_t at_us = request.start_us;
    for (const flight::Span& span : request.spans) {
      events_.push(
          slice(track, fmt::format("{} (node {})", name_of(span.stage), span.node), at_us, span.duration_us));
      at_us += span.duration_us;
    }
  }

  // Concurrent requests report the same event, so overlapping ranges become one slice.
  void add_events(const RequestsByStart& requests) {
    std::map<flight::Event, std::multimap<std::int64_t, std::int64_t>> by_kind;
    for (const auto& [start_us, request] : requests) {
      for (const flight::Overlap& each : request->events)
        by_kind[each.event].emplace(start_us + each.begin_us, start_us + each.end_us);
    }
    for (const auto& [kind, ranges] : by_kind) {
      const std::int32_t track = add_track(name_of(kind));
      for (auto next = ranges.begin(); next != ranges.end();) {
        auto [begin, end] = *next;
        for (++next; next != ranges.end() && next->first <= end; ++next) end = std::max(end, next->second);
        events_.push(slice(track, name_of(kind), begin, end - begin));
      }
    }
  }

  const client::SlowRequests& slow_;
  Json events_ = Json::array();
  std::int32_t node_ = 0;
  std::int32_t last_track_ = 0;
};

}  // namespace

std::string trace_json(const client::SlowRequests& slow) {
  std::map<std::int32_t, TraceBuilder::RequestsByStart> by_node;
  for (const auto& request : slow.report.requests) by_node[request.node].emplace(request.start_us, &request);
  TraceBuilder builder(slow);
  for (const auto& [node, requests] : by_node) builder.add_node(node, requests);
  return builder.finish();
}

}  // namespace esc::esctl
