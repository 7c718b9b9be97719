#include "esc/client/slow_requests.h"

#include <algorithm>
#include <utility>

namespace esc::client {
namespace {

flight::Cause cause_from(const wire::SlowCause& cause) {
  return {.api = static_cast<flight::Api>(cause.api),
          .stage = static_cast<flight::Stage>(cause.stage),
          .node = cause.node_id,
          .during = static_cast<flight::Event>(cause.during),
          .threshold_us = cause.threshold_us};
}

flight::RecordedRequest request_from(const wire::SlowTimeline& timeline,
                                     const wire::NodeStatusResponse& status) {
  flight::RecordedRequest request{.start_us = timeline.start_us,
                                  .latency_us = timeline.latency_us,
                                  .before_us = timeline.before_us,
                                  .weight = static_cast<std::uint32_t>(timeline.cause.requests),
                                  .cause = cause_from(timeline.cause),
                                  .node = status.node_id,
                                  .core = timeline.core,
                                  .raft_group = timeline.raft_group,
                                  .bytes = static_cast<std::uint32_t>(timeline.bytes)};
  for (const std::int32_t index : timeline.topics) {
    if (const auto at = static_cast<std::size_t>(index); at < status.slow_topics.size())
      request.topics.push_back(flight::hash_topic(status.slow_topics[at]));
  }
  for (const auto& span : timeline.spans)
    request.spans.push_back({static_cast<flight::Stage>(span.stage), span.node_id, span.duration_us});
  for (const auto& each : timeline.events)
    request.events.push_back(
        {static_cast<flight::Event>(each.event), each.begin_us, each.end_us, each.active_us});
  return request;
}

flight::Report report_from(const wire::NodeStatusResponse& status) {
  flight::Report report;
  report.recorded_since = status.recorded_since_ms;
  for (const wire::SlowCause& cause : status.slow_causes)
    report.causes[cause_from(cause)] += static_cast<std::uint64_t>(cause.requests);
  for (const wire::SlowTimeline& timeline : status.slow_timelines)
    report.requests.push_back(request_from(timeline, status));
  return report;
}

wire::ErrorCode rejection_by(std::span<const NodeReport> nodes) {
  using enum wire::ErrorCode;
  for (const NodeReport& node : nodes) {
    if (node.status == nullptr) continue;
    if (node.status->error_code == cluster_authorization_failed) return cluster_authorization_failed;
    const wire::ErrorCode code = node.status->slow_error;
    if (code == topic_authorization_failed || code == unknown_topic_or_partition) return code;
  }
  return none;
}

}  // namespace

std::vector<std::string> SlowRequests::topics_of(const flight::RecordedRequest& request) const {
  std::vector<std::string> names;
  for (const flight::TopicHash topic : request.topics) names.push_back(topic_names.at(topic));
  return names;
}

SlowRequests merge_slow_requests(const wire::SlowQuery& query, std::span<const NodeReport> nodes) {
  SlowRequests merged{.from = query.from_ms, .to = query.to_ms};
  for (const NodeReport& node : nodes) {
    if (std::string reason = why_missing(node, wire::status_section::kSlowRequests); !reason.empty()) {
      merged.missing[node.id] = std::move(reason);
      continue;
    }
    for (const wire::String name : node.status->slow_topics)
      merged.topic_names[flight::hash_topic(name)] = name;
    merged.recorded_since[node.id] = node.status->recorded_since_ms;
    merged.report.merge(report_from(*node.status), static_cast<std::size_t>(query.timelines));
  }
  if (merged.recorded_since.empty()) merged.rejection = rejection_by(nodes);
  return merged;
}

std::string_view api_name(flight::Api api) {
  return api == flight::Api::produce ? "produce" : api == flight::Api::fetch ? "fetch" : "unknown";
}

std::string_view advice_for(const flight::Finding& finding) {
  using flight::Stage;
  switch (finding.stage) {
    case Stage::queue:
      return "If esc_memory_stalls_total grows, raise tuning.memory. Otherwise send fewer requests at once.";
    case Stage::validation:
      return "Send smaller batches, prefer lz4 or zstd to gzip, and keep compression.type=producer.";
    case Stage::other_core:
      return "Compare the CPU usage of the node's data cores, and spread the load over more Raft groups.";
    case Stage::transaction:
      return "Use fewer and larger transactions, and create topics before producers need them.";
    case Stage::ring:
      return "Records arrive faster than the disks or followers store them. Check those, or set a quota.";
    case Stage::disk:
      return finding.during == flight::Event::none
                 ? "Look for other programs that use this disk, and run escd doctor on the node."
                 : "Put wal_dir on its own disk, so that background work cannot delay WAL writes.";
    case Stage::flow_control: return "Check the throughput of that follower's disk and network link.";
    case Stage::replication:
      return "Check the network for delay and packet loss, and that follower for pauses and CPU load.";
    case Stage::quorum: return "Look for failed or isolated nodes in the server logs of that time.";
    case Stage::min_insync:
      return "Check that follower's disk and network. The topic waits for more replicas than a majority.";
    case Stage::read:
      return "Look for lagging consumers, which read old records from the disk: esctl group list.";
    case Stage::response:
      return "Kafka responses are ordered. Find the cause of the client's earlier requests.";
    case Stage::event_loop:
      return "Check the CPU usage of the node's data cores, and add cores or nodes if they are saturated.";
    case Stage::cpu:
      return "Move other programs off the CPUs that escd --print-plan shows, and remove cgroup CPU limits.";
    case Stage::steal: return "Give the virtual machine dedicated CPUs, or use a physical server.";
    case Stage::paused:
      return "Look for SIGSTOP, a frozen cgroup, or a snapshot or migration of the virtual machine.";
  }
  return "Use the esctl or the console of that node's release.";
}

}  // namespace esc::client
