// balance: the replication factor, and the moves and splits that the cluster makes by itself.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

#include "commands.h"
#include "esc/base/moment.h"
#include "group_placement.h"
#include "table.h"

namespace esc::esctl {
namespace {

struct NodeShare {
  std::int64_t replicas = 0;  // of Raft groups
  std::int64_t partitions = 0;
  std::int64_t bytes = 0;
};

NodeShare share_of(const NodeReport& node) {
  NodeShare share;
  for (const GroupReport& group : node.groups) {
    share.replicas += group.absent ? 0 : 1;
    share.partitions += group.absent ? 0 : std::max(group.topic_partitions, 0);
    share.bytes += std::max<std::int64_t>(group.stored_bytes, 0);
  }
  return node.answered() ? share : NodeShare{-1, -1, -1};
}

std::vector<GroupPlacement> changes_of(const ClusterReport& report) {
  std::vector<GroupPlacement> changes = placements_of(report);
  std::erase_if(changes, [](const GroupPlacement& each) { return !each.moving() && each.split_from < 0; });
  return changes;
}

Result<ClusterReport> report_balance(const Options& options) {
  for (const Deadline deadline = options.deadline();;
       std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    auto report = report_cluster(options.addresses(), options.deadline());
    const wire::NodeStatusResponse* const status = report ? report->controller_status() : nullptr;
    if (!report || (status != nullptr && !status->balance_state.empty())) return report;
    if (status != nullptr && status->produced_records < 0)
      return fail(Errc::unsupported,
                  "the controller runs a release without balancing. Upgrade all nodes first");
    if (std::chrono::steady_clock::now() >= deadline)
      return fail(Errc::timeout, "the cluster has no controller. For the cause, run esctl cluster status");
  }
}

Status set_factor(const Options& options, const BalanceOptions& wanted) {
  const auto report = report_balance(options);
  if (!report) return std::unexpected(report.error());
  std::size_t most = 0;
  for (const GroupPlacement& each : placements_of(*report)) {
    if (each.partitions != 0) most = std::max(most, each.nodes.size());
  }
  ConfigChangeOptions change{.settings = {fmt::format("default.replication.factor={}", wanted.replicas)}};
  if (std::cmp_greater(most, wanted.replicas) &&
      report->controller_status()->replication_factor != wanted.replicas) {
    if (!wanted.confirmed && ::isatty(STDIN_FILENO) == 0)
      return fail(
          Errc::busy,
          fmt::format("existing partitions have {} replicas. To confirm the reduction, add --yes", most));
    if (!wanted.confirmed &&
        !confirm_at_terminal(
            fmt::format("Reduce the replicas of existing partitions from {} to {}?", most, wanted.replicas)))
      return fail(Errc::busy, "nothing was changed");
    change.settings.emplace_back("reduce.replicas=true");
  }
  return set_settings(options, change);
}

// A copy may take hours, so the timeout starts again whenever the work advances.
Result<ClusterReport> await_balance(const Options& options) {
  auto advanced_at = std::chrono::steady_clock::now();
  auto active_at = advanced_at;
  std::string last;
  for (Progress progress;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
    auto report = report_balance(options);
    if (!report) return report;
    const wire::NodeStatusResponse& status = *report->controller_status();
    const auto now = std::chrono::steady_clock::now();
    if (!status.balance_activity.empty()) active_at = now;
    // An idle controller plans once a second, so an earlier result could predate this command.
    if (now - active_at > std::chrono::milliseconds(1200)) return report;
    if (status.balance_activity.empty()) continue;
    progress.say(client::capitalized(shown(status.balance_activity)));
    if (const std::string digest = placement_digest(*report); std::exchange(last, digest) != digest)
      advanced_at = now;
    if (!status.balance_obstacles.empty() && now - advanced_at > std::chrono::seconds(2)) return report;
    if (now - advanced_at < std::chrono::milliseconds(options.timeout_ms())) continue;
    return fail(Errc::timeout,
                fmt::format("the cluster is not balanced yet: {}. To follow it, run esctl balance",
                            shown(status.balance_activity)));
  }
}

void print_balance_json(const ClusterReport& report, const wire::NodeStatusResponse& status) {
  Json nodes = Json::array();
  for (const NodeReport& node : report.nodes) {
    const NodeShare share = share_of(node);
    Json json = Json::object();
    json.set("id", node.id)
        .set("replicas", json_or_null(share.replicas))
        .set("partitions", json_or_null(share.partitions))
        .set("leads", report.groups_led(node.id));
    nodes.push(json.set("bytes", json_or_null(share.bytes))
                   .set("disk_free_bytes", json_or_null(node.status().disk_free_bytes)));
  }
  Json changes = Json::array();
  for (const GroupPlacement& each : changes_of(report)) changes.push(placement_json(each));
  Json json = Json::object();
  json.set("replication_factor", status.replication_factor == 0 ? Json() : Json(status.replication_factor));
  json.set("state", std::string(status.balance_state));
  json.set("activity", status.balance_activity.empty() ? Json() : Json(std::string(status.balance_activity)));
  json.set("obstacles", json_array(status.balance_obstacles))
      .set("moves", std::move(changes))
      .set("nodes", std::move(nodes));
  fmt::print("{}\n", json.text());
}

void print_changes(const ClusterReport& report) {
  using enum Table::Align;
  Table table({{"RAFT GROUP", right},
               {"FROM", left},
               {"TO", left},
               {"REASON", left},
               {"SIZE", right},
               {"COPIED", right},
               {"REMAINING", right}});
  for (const GroupPlacement& each : changes_of(report)) {
    if (each.former.empty()) {
      table.add({std::to_string(each.group), fmt::format("Raft group {}", each.split_from),
                 ids_text(each.nodes), "split", "", "", ""});
      continue;
    }
    table.add({std::to_string(each.group), ids_text(each.former), ids_text(each.nodes), each.reason,
               each.bytes < 0 ? "" : size_text(each.bytes),
               fmt::format("{} %", static_cast<int>(100 * each.copied())),
               each.remaining_ms() < 0 ? "unknown" : duration_text(each.remaining_ms())});
  }
  if (!table.empty()) fmt::print("\n{}", table.text());
}

void print_balance_text(const ClusterReport& report, const wire::NodeStatusResponse& status) {
  if (status.replication_factor == 0) {
    fmt::print("The cluster has no replication factor. To set one, run esctl balance --replicas 3.\n");
  } else {
    fmt::print("Replication factor {} on {}: {}.\n", status.replication_factor,
               counted(report.nodes.size(), "node"), shown(status.balance_state));
  }
  if (status.balance_state == "paused") fmt::print("To resume, run esctl config remove balance.\n");
  if (!status.balance_activity.empty())
    fmt::print("{}.\n", client::capitalized(shown(status.balance_activity)));
  for (const wire::String obstacle : status.balance_obstacles) fmt::print("Obstacle: {}.\n", shown(obstacle));
  using enum Table::Align;
  Table table({{"NODE", right},
               {"RAFT GROUPS", right},
               {"LEADS", right},
               {"PARTITIONS", right},
               {"SIZE", right},
               {"DISK FREE", right}});
  for (const NodeReport& node : report.nodes) {
    const NodeShare share = share_of(node);
    if (node.answered()) {
      table.add({std::to_string(node.id), std::to_string(share.replicas),
                 std::to_string(report.groups_led(node.id)), std::to_string(share.partitions),
                 size_text(share.bytes),
                 node.status().disk_free_bytes < 0 ? "" : size_text(node.status().disk_free_bytes)});
    } else {
      table.add({std::to_string(node.id), "UNREACHABLE", "", "", "", ""}, Tone::bad);
    }
  }
  fmt::print("\n{}", table.text());
  print_changes(report);
}

}  // namespace

Status balance(const Options& options, const BalanceOptions& wanted) {
  if (wanted.replicas != 0) {
    if (Status status = set_factor(options, wanted); !status) return status;
  }
  const auto report = wanted.waits ? await_balance(options) : report_balance(options);
  if (!report) return std::unexpected(report.error());
  const wire::NodeStatusResponse& status = *report->controller_status();
  if (wanted.waits && !status.balance_obstacles.empty())
    return fail(Errc::busy, "balancing is blocked: " + shown(status.balance_obstacles[0]));
  options.output == Output::json ? print_balance_json(*report, status) : print_balance_text(*report, status);
  return {};
}

}  // namespace esc::esctl
