// cluster slow: what produce requests wait for, measured for some seconds.
#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "canary.h"
#include "commands.h"
#include "json.h"
#include "node_status.h"
#include "table.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kCanaryEvery = std::chrono::milliseconds(20);  // so that an idle cluster is measured, too
constexpr double kSlowMs = 5;
constexpr double kTimesSlower = 3;
constexpr std::int64_t kSlowEntriesBehind = 200;

struct NodePace {
  std::int32_t node = -1;
  bool answers = false;
  bool told = false;  // it responded both times, without a restart between them
  std::int64_t log_writes = 0;
  double write_ms = 0;  // one durable write of the log
  std::int64_t produces = 0;
  double produce_ms = 0;  // a request, until a majority has it on disk
  double other_ms = 0;    // of that: not the disk, that is, queues, the network and the followers
  std::int64_t entries_behind = 0;
};

double mean_ms(std::int64_t micros, std::int64_t count) {
  return count <= 0 ? 0 : static_cast<double>(micros) / static_cast<double>(count) / 1000;
}

std::int64_t entries_behind(const ClusterReport& report, std::int32_t node) {
  std::int64_t most = 0;
  for (std::size_t group = 0; group < report.groups(); ++group) {
    const NodeReport* leader = report.leader_of(group);
    if (leader == nullptr) continue;
    for (const PeerReport& peer : leader->groups[group].peers) {
      if (peer.node_id == node) most = std::max(most, leader->groups[group].last_index - peer.match_index);
    }
  }
  return most;
}

std::vector<NodePace> compare(const ClusterReport& before, const ClusterReport& after) {
  std::vector<NodePace> paces;
  for (const NodeReport& node : after.nodes) {
    NodePace& pace = paces.emplace_back(NodePace{.node = node.id, .answers = node.answered()});
    pace.entries_behind = entries_behind(after, node.id);
    const auto old = std::ranges::find(before.nodes, node.id, &NodeReport::id);
    if (old == before.nodes.end() || node.status().log_writes < 0 || old->status().log_writes < 0) continue;
    if (node.status().uptime_ms < old->status().uptime_ms) continue;  // restarted meanwhile
    pace.told = true;
    pace.log_writes = node.status().log_writes - old->status().log_writes;
    pace.write_ms = mean_ms(node.status().log_write_us - old->status().log_write_us, pace.log_writes);
    pace.produces = node.status().produces - old->status().produces;
    pace.produce_ms = mean_ms(node.status().produce_us - old->status().produce_us, pace.produces);
    pace.other_ms = std::max(0.0, pace.produce_ms - pace.write_ms);
  }
  return paces;
}

// The middle one of the others; 0 when there are none.
double usual_write_ms(const std::vector<NodePace>& paces, std::int32_t except) {
  std::vector<double> times;
  for (const NodePace& pace : paces) {
    if (pace.node != except && pace.log_writes > 0) times.push_back(pace.write_ms);
  }
  std::ranges::sort(times);
  return times.empty() ? 0 : times[times.size() / 2];
}

// What stands out, the worst first.
std::vector<std::string> evaluate(const std::vector<NodePace>& paces) {
  std::vector<std::string> slow;
  for (const NodePace& pace : paces) {
    const double usual = usual_write_ms(paces, pace.node);
    if (!pace.answers) {
      slow.push_back(fmt::format("Node {} is unreachable. For details, run esctl cluster status", pace.node));
    } else if (pace.write_ms > kSlowMs && pace.write_ms > kTimesSlower * usual) {
      slow.push_back(fmt::format(
          "The disk of node {} is slow: {:.1f} ms per write, compared with {:.1f} ms on the other nodes",
          pace.node, pace.write_ms, usual));
    }
    if (pace.answers && pace.entries_behind > kSlowEntriesBehind)
      slow.push_back(fmt::format("Node {} is a lagging follower: {} Raft log entries behind", pace.node,
                                 pace.entries_behind));
    if (pace.other_ms > kSlowMs && pace.other_ms > kTimesSlower * pace.write_ms) {
      slow.push_back(
          fmt::format("Requests on node {} take {:.1f} ms longer than its disk writes. Check for overloaded "
                      "cores, slow followers or a slow network",
                      pace.node, pace.other_ms));
    }
  }
  const bool all_disks = std::ranges::all_of(paces, [](const NodePace& pace) {
    return !pace.told || pace.log_writes == 0 || pace.write_ms > kSlowMs;
  });
  const bool measured = std::ranges::any_of(paces, [](const NodePace& pace) { return pace.log_writes > 0; });
  if (slow.empty() && all_disks && measured)
    slow.push_back("All disks are slow: writes take more than 5 ms on every node");
  return slow;
}

Json pace_json(const std::vector<NodePace>& paces, const std::vector<std::string>& slow) {
  Json nodes = Json::array();
  const auto micros = [](bool known, double ms) {
    return known ? Json(static_cast<std::int64_t>(ms * 1000)) : Json();
  };
  for (const NodePace& pace : paces) {
    Json json = Json::object();
    json.set("node", pace.node).set("answers", pace.answers);
    json.set("log_writes", pace.told ? Json(pace.log_writes) : Json());
    json.set("log_write_us", micros(pace.log_writes > 0, pace.write_ms));
    json.set("produce_requests", pace.told ? Json(pace.produces) : Json());
    json.set("produce_us", micros(pace.produces > 0, pace.produce_ms));
    json.set("beside_disk_us", micros(pace.produces > 0, pace.other_ms));
    nodes.push(json.set("entries_behind", pace.entries_behind));
  }
  return Json::object().set("slow", json_array(slow)).set("nodes", std::move(nodes));
}

std::string pace_text(const std::vector<NodePace>& paces, const std::vector<std::string>& slow) {
  using enum Table::Align;
  std::string text;
  for (const std::string& what : slow) text += paint(what, Tone::doubtful) + "\n";
  if (slow.empty()) text = "No bottleneck found.\n";
  Table table({{"NODE", right},
               {"DISK WRITE", right},
               {"WRITES", right},
               {"PRODUCE", right},
               {"REQUESTS", right},
               {"NON-DISK", right},
               {"LAG", right}});
  const auto ms = [](std::int64_t count, double value) {
    return count > 0 ? fmt::format("{:.2f} ms", value) : std::string("-");
  };
  for (const NodePace& pace : paces) {
    table.add({std::to_string(pace.node), ms(pace.log_writes, pace.write_ms),
               pace.told ? std::to_string(pace.log_writes) : "?", ms(pace.produces, pace.produce_ms),
               pace.told ? std::to_string(pace.produces) : "?", ms(pace.produces, pace.other_ms),
               std::to_string(pace.entries_behind)},
              pace.answers ? Tone::plain : Tone::bad);
  }
  return text + "\n" + table.text() +
         "\nTimes are averages over --seconds. NON-DISK is the part of PRODUCE that was spent in queues,\n"
         "on the network and at followers. LAG counts Raft entries.\n"
         "To see why past requests were slow, run esctl cluster slow --since 1h\n";
}

}  // namespace

Status cluster_slow(const Options& options, double seconds) {
  const auto before = report_cluster(options.addresses(), options.deadline());
  if (!before) return std::unexpected(before.error());
  Bootstrap nodes;
  for (const NodeReport& node : before->nodes) {
    if (node.answered()) nodes.push_back(node.address);
  }
  const auto groups = static_cast<std::uint32_t>(std::max<std::size_t>(before->groups(), 1));
  const auto until = Clock::now() + std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000));
  {
    Progress progress;
    while (Clock::now() < until) {
      progress.say(fmt::format("Measuring for {} more seconds",
                               std::chrono::ceil<std::chrono::seconds>(until - Clock::now()).count()));
      (void)commit_canary(nodes, groups, std::max(until, Clock::now() + kCanaryEvery));
      std::this_thread::sleep_for(kCanaryEvery);
    }
  }
  const auto after = report_cluster(nodes, options.deadline());
  if (!after) return std::unexpected(after.error());
  const std::vector<NodePace> paces = compare(*before, *after);
  const std::vector<std::string> slow = evaluate(paces);
  if (options.output == Output::json) {
    fmt::print("{}\n", pace_json(paces, slow).text());
  } else {
    fmt::print("{}", pace_text(paces, slow));
  }
  return {};
}

}  // namespace esc::esctl
