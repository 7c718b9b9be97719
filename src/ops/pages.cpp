#include "esc/ops/pages.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <mutex>
#include <utility>

#include "esc/base/assert.h"
#include "esc/io/disk_report.h"

namespace esc::ops {
namespace {

// https://prometheus.io/docs/instrumenting/exposition_formats/
constexpr std::string_view kMetricsType = "text/plain; version=0.0.4; charset=utf-8";
constexpr std::string_view kJsonType = "application/json";
constexpr unsigned kOk = 200;
constexpr unsigned kUnavailable = 503;
constexpr std::int64_t kBehindSecondsMax = 1;

// The node-wide metrics that no data core maintains.
class NodeMetrics {
 public:
  NodeMetrics(obs::Registry& registry, const NodeInfo& info)
      : registry_(registry),
        info_(info),
        scope_(registry.scope(info.cluster_id.empty() ? obs::Labels()
                                                      : obs::Labels{{"cluster", info.cluster_id}})),
        ready_(scope_.gauge("esc_ready",
                            "1 if this node is ready to serve clients (see /readyz), otherwise 0.")) {
    scope_
        .gauge("esc_build_info", "The version and commit of escd, as labels. The value is always 1.",
               {{"version", info.version}, {"commit", info.commit}})
        .set(1);
  }

  [[nodiscard]] std::string text(NodeState state) {
    const std::scoped_lock lock(mutex_);
    ready_.set(state == NodeState::ready ? 1 : 0);
    const io::DiskSpaces disks = io::measure_disks(info_.data_directory, info_.log_directory);
    show(info_.data_directory, disks.data);
    show(info_.log_directory, disks.log);
    std::string text;
    registry_.write_prometheus(text);
    if (info_.write_more_metrics) info_.write_more_metrics(text);
    write_process_metrics(text);
    return text;
  }

  // Returns the problems that /readyz lists.
  [[nodiscard]] std::vector<std::string> failure() const {
    std::vector<std::string> words;
    if (registry_.gauge_max("esc_disk_full") > 0) words.emplace_back("disk_full");
    if (registry_.gauge_max("esc_disk_hangs") > 0) words.emplace_back("disk_hangs");
    if (registry_.gauge_max("esc_raft_behind_seconds", {"member", info_.node}) > kBehindSecondsMax)
      words.emplace_back("behind");
    return words;
  }

 private:
  void show(const std::string& directory, const io::DiskSpace& space) {
    if (space.total_bytes == 0) return;
    const obs::Labels labels{{"directory", directory}};
    scope_.gauge("esc_disk_bytes", "Size of a file system that this node uses.", labels)
        .set(static_cast<std::int64_t>(space.total_bytes));
    scope_
        .gauge("esc_disk_free_bytes",
               "Free space of a file system that this node uses; 0 if it has no free inodes.", labels)
        .set(static_cast<std::int64_t>(space.free_bytes));
    if (space.total_inodes == 0) return;
    scope_.gauge("esc_disk_inodes", "Inodes of a file system that this node uses.", labels)
        .set(static_cast<std::int64_t>(space.total_inodes));
    scope_.gauge("esc_disk_free_inodes", "Free inodes of a file system that this node uses.", labels)
        .set(static_cast<std::int64_t>(space.free_inodes));
  }

  std::mutex mutex_;  // a debug bundle renders the metrics on another thread than a scrape
  obs::Registry& registry_;
  const NodeInfo info_;
  obs::Scope& scope_;
  obs::Gauge& ready_;
};

HttpResponse ready_response(NodeState state, const std::vector<std::string>& failure) {
  std::string body = fmt::format("{{\"status\":\"{}\"", to_string(state));
  if (!failure.empty()) body += fmt::format(",\"trouble\":[\"{}\"]", fmt::join(failure, "\",\""));
  return {.status = state == NodeState::ready ? kOk : kUnavailable,
          .content_type = std::string(kJsonType),
          .body = body + "}\n"};
}

}  // namespace

std::string_view to_string(NodeState state) {
  switch (state) {
    case NodeState::starting: return "starting";
    case NodeState::no_leader: return "no_leader";
    case NodeState::ready: return "ready";
    case NodeState::stopping: return "stopping";
  }
  ESC_UNREACHABLE("node state");
}

std::vector<HttpPage> node_pages(obs::Registry& registry, const NodeInfo& info,
                                 std::function<NodeState()> state) {
  const auto metrics = std::make_shared<NodeMetrics>(registry, info);
  std::vector<HttpPage> pages;
  pages.push_back({.path = std::string(kMetricsPath),
                   .meaning = "metrics in Prometheus' text format",
                   .make = [metrics, state]() -> HttpResponse {
                     return {.content_type = std::string(kMetricsType), .body = metrics->text(state())};
                   }});
  pages.push_back({.path = "/livez", .meaning = "200 while the process runs", .make = []() -> HttpResponse {
                     return {.content_type = std::string(kJsonType), .body = "{\"status\":\"alive\"}\n"};
                   }});
  pages.push_back({.path = "/readyz",
                   .meaning = "200 if the node is ready to serve clients, otherwise 503",
                   .make = [metrics, state = std::move(state)] {
                     const NodeState now = state();
                     return ready_response(
                         now, now == NodeState::ready ? metrics->failure() : std::vector<std::string>());
                   }});
  return pages;
}

}  // namespace esc::ops
