// cluster status: what the nodes say of themselves, and whether an event commits in every group.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <thread>
#include <utility>

#include "canary.h"
#include "commands.h"
#include "esc/base/moment.h"
#include "esc/base/placement.h"
#include "esc/base/quantity.h"
#include "esc/client/latency_json.h"
#include "json.h"
#include "node_status.h"
#include "table.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;

// By then followers have been told that the canary is committed, and do not look an event behind.
constexpr auto kHeartbeats = std::chrono::milliseconds(60);
constexpr auto kCanaryTimeout = std::chrono::seconds(3);  // several elections
constexpr auto kElectionTimeout = std::chrono::seconds(1);
constexpr auto kBudgetsTimeout = std::chrono::seconds(2);
constexpr std::int64_t kContactMsMax = 1000;
constexpr std::size_t kNodesThatSpareOne = 3;

// How far one follower of one group is behind its leader.
struct Lag {
  std::int32_t node = -1;
  std::optional<std::int64_t> entries;  // log entries that are not durable there, if the leader knows
  std::optional<std::int64_t> events;   // records not committed there; unknown when the node gives no answer
  std::optional<double> seconds;        // since it had all that the leader had then, if the leader knows
};

struct Health {
  ClusterReport report;
  CanaryResult canary;
  client::Health told;  // and what the canary says
  client::LatencyBudgets latency;

  [[nodiscard]] ExitCode code() const {
    return !told.unhealthy.empty() ? kExitUnhealthy : !told.degraded.empty() ? kExitDegraded : kExitOk;
  }
};

const NodeReport* find_node(const ClusterReport& report, std::int32_t id) {
  const auto found = std::ranges::find(report.nodes, id, &NodeReport::id);
  return found == report.nodes.end() ? nullptr : &*found;
}

std::vector<Lag> lags_of(const ClusterReport& report, std::size_t group) {
  std::vector<Lag> lags;
  const NodeReport* const leader = report.leader_of(group);
  if (leader == nullptr) return lags;
  const GroupReport& lead = leader->groups[group];
  for (const PeerReport& peer : lead.peers) {
    Lag& lag = lags.emplace_back(Lag{.node = peer.node_id, .entries = {}, .events = {}, .seconds = {}});
    if (peer.position_known()) lag.entries = std::max<std::int64_t>(0, lead.last_index - peer.match_index);
    const NodeReport* const node = find_node(report, peer.node_id);
    if (node != nullptr && group < node->groups.size())
      lag.events = std::max<std::int64_t>(0, lead.records - node->groups[group].records);
    const std::int64_t silent_ms = peer.last_contact_ms < 0 ? lead.elected_ms : peer.last_contact_ms;
    if (silent_ms > kContactMsMax) {
      lag.seconds = static_cast<double>(silent_ms) / 1000;
    } else if (lag.entries == 0) {
      lag.seconds = 0;
    } else if (peer.behind_ms >= 0) {
      lag.seconds = static_cast<double>(peer.behind_ms) / 1000;
    }
  }
  return lags;
}

// Nobody writes down why a leader changed; what is known of the one before allows a good guess.
std::string election_reason(const ClusterReport& report, std::size_t group, const NodeReport& leader) {
  const GroupReport& lead = leader.groups[group];
  const std::int32_t before = lead.previous_leader_id;
  if (before < 0 && leader.status().uptime_ms - lead.elected_ms < 5000) return "cluster startup";
  if (before < 0) return std::cmp_greater(lead.term, kChildTermsAhead) ? "split" : "node startup";
  if (before == leader.id) return "re-elected after losing its quorum";
  const NodeReport* old = find_node(report, before);
  if (old == nullptr || !old->answered()) return fmt::format("node {} is unreachable", before);
  if (old->status().uptime_ms < lead.elected_ms + 1000) return fmt::format("node {} was restarted", before);
  if (leader.id == lead.preferred_leader_id)
    return fmt::format("transfer from node {} to the preferred leader", before);
  return fmt::format("node {} transferred leadership, stalled or was isolated", before);
}

bool elects(const client::Health& health) {
  return std::ranges::any_of(health.unhealthy,
                             [](const std::string& failure) { return failure.ends_with(client::kElecting); });
}

// An exceeded budget does not degrade the cluster: restarts and upgrades, which wait for health, remain safe.
void add_latency_budgets(Health& health) {
  const auto nodes = query_nodes(health.report, {.sections = wire::status_section::kLatencyBudgets},
                                 Clock::now() + kBudgetsTimeout);
  health.latency = client::merge_latency_budgets(responses_of(nodes));
  for (const client::LatencyBudget& budget : health.latency.budgets) {
    if (!budget.hour.holds()) health.told.notes.push_back(budget.violation());
  }
}

Result<Health> examine(const Options& options) {
  const Bootstrap bootstrap = options.addresses();
  auto earlier = report_cluster(bootstrap, options.deadline());
  if (!earlier) return std::unexpected(earlier.error());
  Bootstrap nodes;
  for (const NodeReport& node : earlier->nodes) {
    if (node.answered()) nodes.push_back(node.address);
  }
  Health health;
  const auto groups = static_cast<std::uint32_t>(std::max<std::size_t>(earlier->groups(), 1));
  health.canary = commit_canary(nodes, groups, std::min(options.deadline(), Clock::now() + kCanaryTimeout));
  // Elections are short, so query the nodes again before reporting one.
  const auto look_until = Clock::now() + kElectionTimeout;
  do {
    std::this_thread::sleep_for(kHeartbeats);
    auto report = report_cluster(nodes, std::max(options.deadline(), Clock::now() + std::chrono::seconds(1)));
    health.report = report ? std::move(*report) : *earlier;
    health.told = evaluate(health.report);
  } while (elects(health.told) && Clock::now() < look_until);
  health.report.unexpected_node_id = earlier->unexpected_node_id;  // the members were asked now
  std::vector<std::string>& unhealthy = health.told.unhealthy;
  if (!health.canary.all())
    unhealthy.push_back("a canary record was not committed: " + health.canary.first_error());
  if (health.report.without_leader > 0)
    unhealthy.push_back(fmt::format("{} partition{} no leader", health.report.without_leader,
                                    health.report.without_leader == 1 ? " has" : "s have"));
  add_latency_budgets(health);
  return health;
}

Json optional_json(const auto& value) {
  return value ? Json(*value) : Json();
}

Json lag_json(const Lag& lag) {
  Json json = Json::object();
  json.set("node", lag.node)
      .set("lag_entries", optional_json(lag.entries))
      .set("lag_events", optional_json(lag.events));
  // Milliseconds are exact as an integer, and that is how they are known.
  json.set("lag_ms",
           lag.seconds ? Json(static_cast<std::int64_t>(std::llround(*lag.seconds * 1000))) : Json());
  return json;
}

Json groups_json(const Health& health) {
  Json groups = Json::array();
  for (std::size_t group = 0; group < health.report.groups(); ++group) {
    const NodeReport* leader = health.report.leader_of(group);
    Json json = Json::object();
    json.set("group", group).set("leader", leader != nullptr ? Json(leader->id) : Json());
    if (leader != nullptr) {
      const GroupReport& lead = leader->groups[group];
      json.set("term", lead.term).set("commit_index", lead.commit_index).set("last_index", lead.last_index);
      json.set("elected_ms_ago", lead.elected_ms).set("previous_leader", lead.previous_leader_id);
      json.set("likely_reason", election_reason(health.report, group, *leader));
    }
    Json followers = Json::array();
    for (const Lag& lag : lags_of(health.report, group)) followers.push(lag_json(lag));
    groups.push(json.set("followers", std::move(followers)));
  }
  return groups;
}

// Describes each file system of the node. Returns null if the node reports none.
Json disks_json(const NodeReport& node) {
  if (node.status().disks.empty()) return {};
  Json disks = Json::array();
  for (const auto& disk : node.status().disks) {
    Json json = Json::object();
    json.set("directory", std::string(disk.directory)).set("bytes", disk.total_bytes);
    json.set("inodes", disk.total_inodes > 0 ? Json(disk.total_inodes) : Json());
    json.set("free_inodes", disk.total_inodes > 0 ? Json(disk.free_inodes) : Json());
    disks.push(json.set("free_bytes", disk.free_bytes));
  }
  return disks;
}

// The limits that are at least 80 % used or are rejecting; null if the node does not respond.
Json limits_json(const NodeReport& node) {
  if (node.told == nullptr) return {};
  Json limits = Json::array();
  for (const auto& limit : node.status().limits) {
    Json json = Json::object();
    json.set("limit", std::string(limit.name)).set("used", limit.used).set("maximum", limit.maximum);
    json.set("rejecting", limit.rejecting)
        .set("rejected", limit.rejected.empty() ? Json() : Json(std::string(limit.rejected)));
    limits.push(json.set("largest", limit.largest.empty() ? Json() : Json(std::string(limit.largest))));
  }
  return limits;
}

bool may_be_stopped(const Health& health, std::int32_t node) {
  return std::ranges::find(health.told.may_stop, node) != health.told.may_stop.end();
}

Json listener_certificates_json(const NodeReport& node) {
  Json certificates = Json::array();
  for (const auto& own : node.status().listener_certificates)
    certificates.push(Json::object().set("listener", std::string(own.listener)).set("end_ms", own.end_ms));
  return certificates;
}

Json status_json(const Health& health) {
  Json nodes = Json::array();
  for (const NodeReport& node : health.report.nodes) {
    const auto colon = node.address.rfind(':');
    Json json = Json::object();
    json.set("id", node.id).set("host", node.address.substr(0, colon));
    json.set("port", std::stol(node.address.substr(colon + 1))).set("answers", node.answered());
    json.set("controller", node.id == health.report.controller).set("uptime_ms", node.status().uptime_ms);
    json.set("version", node.status().version).set("groups_led", health.report.groups_led(node.id));
    json.set("disk_bytes", json_or_null(node.status().disk_bytes))
        .set("disk_free_bytes", json_or_null(node.status().disk_free_bytes));
    json.set("disks", disks_json(node)).set("may_be_stopped", may_be_stopped(health, node.id));
    const std::int64_t end = node.status().certificate_end_ms;
    json.set("certificate_end_ms", end == 0 ? Json() : Json(end));
    json.set("listener_certificates", listener_certificates_json(node));
    json.set("open_addresses", node.told == nullptr ? Json() : Json(node.status().open_addresses));
    json.set("io_backend",
             node.told == nullptr ? Json() : Json(node.status().uses_epoll ? "epoll" : "io_uring"));
    json.set("near_limits", limits_json(node));
    nodes.push(std::move(json));
  }
  Json failure = Json::array();
  for (const auto* list : {&health.told.unhealthy, &health.told.degraded}) {
    for (const std::string& text : *list) failure.push(text);
  }
  Json canary = Json::object();
  canary.set("groups", health.canary.partitions.size());
  canary.set("committed", health.canary.committed());
  Json json = Json::object();
  json.set("cluster_id", health.report.cluster_id).set("healthy", health.code() == kExitOk);
  json.set("health", health_name(health.code())).set("trouble", std::move(failure));
  json.set("notes", json_array(health.told.notes)).set("may_be_stopped", json_array(health.told.may_stop));
  json.set("canary", std::move(canary)).set("controller", health.report.controller);
  json.set("topics", json_or_null(health.report.topics));
  json.set("partitions", json_or_null(health.report.partitions));
  json.set("partitions_without_leader", json_or_null(health.report.without_leader));
  json.set("to_do", health.report.groups_to_do());
  json.set("asked_a_stranger", json_or_null(health.report.unexpected_node_id));
  json.set("latency", Json::encoded(json_text(health.latency, client::JsonLayout::indented)));
  return json.set("nodes", std::move(nodes)).set("groups", groups_json(health));
}

std::string lags_text(const ClusterReport& report, const std::vector<Lag>& lags) {
  std::vector<std::string> parts;
  for (const Lag& lag : lags) {
    // What the leader knows of such a node is of another time, or nothing.
    if (const NodeReport* node = find_node(report, lag.node); node != nullptr && !node->answered()) {
      parts.push_back(fmt::format("node {}: unreachable", lag.node));
      continue;
    }
    const std::string events = lag.events    ? fmt::format("{} records", *lag.events)
                               : lag.entries ? fmt::format("{} entries", *lag.entries)
                                             : "position unknown";
    parts.push_back(fmt::format("node {}: {}, {}", lag.node, events,
                                lag.seconds ? fmt::format("{:.1f} s", *lag.seconds) : "? s"));
  }
  return fmt::format("{}", fmt::join(parts, "; "));
}

// Describes the node's fullest file system.
std::string disk_text(const NodeReport& node) {
  if (node.status().disk_bytes <= 0) return "";
  for (const auto& disk : node.status().disks) {
    if (disk.total_inodes > 0 && disk.free_inodes == 0) return "no inodes";
  }
  std::int64_t percent = node.status().disk_free_bytes * 100 / node.status().disk_bytes;
  for (const auto& disk : node.status().disks)
    percent = std::min(percent, disk.free_bytes * 100 / std::max<std::int64_t>(disk.total_bytes, 1));
  return fmt::format("{} %", percent);
}

std::string latency_budgets_text(const client::LatencyBudgets& latency) {
  using enum Table::Align;
  Table table({{"LATENCY BUDGET", left},
               {"P99", right},
               {"OVER, LAST HOUR", right},
               {"OVER, LAST DAY", right},
               {"STATE", left}});
  for (const client::LatencyBudget& budget : latency.budgets) {
    table.add({budget.subject(), format_milliseconds(budget.limit_us) + " ms",
               client::share_over(budget.hour), client::share_over(budget.day),
               !budget.hour.holds()  ? "EXCEEDED"
               : !budget.day.holds() ? "exceeded earlier"
                                     : "holds"},
              budget.hour.holds() ? Tone::plain : Tone::doubtful);
  }
  if (table.empty()) return {};
  return "\n" + table.text() + missing_nodes_text(latency.missing) +
         "A budget holds while at most 1 % of the produce requests spend more time inside the node.\n"
         "To see what the slow requests waited for, run esctl cluster slow --since 1h\n";
}

std::string status_text(const Health& health) {
  using enum Table::Align;
  const ClusterReport& report = health.report;
  const Tone tone = health.code() == kExitOk         ? Tone::good
                    : health.code() == kExitDegraded ? Tone::doubtful
                                                     : Tone::bad;
  std::string text =
      fmt::format("Cluster {}: {}\n", report.cluster_id, paint(health_name(health.code()), tone));
  if (report.unexpected_node_id >= 0) {
    text += fmt::format(
        "Node {} is not a member of this cluster, so this status comes from the other nodes. Stop the node\n"
        "and remove it from --bootstrap\n",
        report.unexpected_node_id);
  }
  for (const auto* list : {&health.told.unhealthy, &health.told.degraded, &health.told.notes}) {
    for (const std::string& failure : *list) text += fmt::format("  - {}\n", failure);
  }
  double slowest = 0;
  for (const auto& partition : health.canary.partitions) slowest = std::max(slowest, partition.milliseconds);
  text += fmt::format("A canary record was committed in {} of {} Raft groups (slowest: {:.1f} ms)\n",
                      health.canary.committed(), health.canary.partitions.size(), slowest);
  if (report.nodes.size() >= kNodesThatSpareOne)
    text += client::capitalized(client::stops_text(health.told, report.nodes.size())) + "\n";
  text += report.topics < 0 ? "The topics are unknown because no reachable node has had contact with a "
                              "majority since it started\n"
                            : fmt::format("{} topic{}, {} partition{}, {} without a leader\n", report.topics,
                                          report.topics == 1 ? "" : "s", report.partitions,
                                          report.partitions == 1 ? "" : "s", report.without_leader);
  if (const std::string next = report.groups_to_do(); !next.empty()) text += next + "\n";
  text += "\n";
  Table nodes({{"NODE", right},
               {"ADDRESS", left},
               {"STATE", left},
               {"UPTIME", right},
               {"VERSION", left},
               {"LEADS", right},
               {"DISK FREE", right},
               {"ROLE", left}});
  for (const NodeReport& node : report.nodes) {
    nodes.add({std::to_string(node.id), node.address, node.answered() ? "up" : "UNREACHABLE",
               node.answered() ? duration_text(node.status().uptime_ms) : "",
               std::string(node.status().version), std::to_string(report.groups_led(node.id)),
               disk_text(node), node.id == report.controller ? "controller" : ""},
              node.answered() ? Tone::plain : Tone::bad);
  }
  Table groups({{"RAFT GROUP", right},
                {"LEADER", right},
                {"TERM", right},
                {"COMMIT", right, true},
                {"ELECTED", right},
                {"LIKELY REASON", left},
                {"FOLLOWER LAG", left}});
  for (std::size_t group = 0; group < report.groups(); ++group) {
    const NodeReport* leader = report.leader_of(group);
    if (leader == nullptr) {
      groups.add({std::to_string(group), "none", "", "", "", "see above", ""}, Tone::bad);
      continue;
    }
    const GroupReport& lead = leader->groups[group];
    groups.add({std::to_string(group), std::to_string(leader->id), std::to_string(lead.term),
                std::to_string(lead.commit_index), duration_text(lead.elected_ms) + " ago",
                election_reason(report, group, *leader), lags_text(report, lags_of(report, group))});
  }
  return text + nodes.text() + "\n" + groups.text();
}

}  // namespace

Result<ExitCode> cluster_status(const Options& options) {
  const auto health = examine(options);
  if (!health) {
    // Not to be reached is as unhealthy as it gets; a script that asks for health gets that answer.
    fmt::print(stderr, "esctl: {}\n", health.error().message);
    return kExitUnhealthy;
  }
  if (options.output == Output::json) {
    fmt::print("{}\n", status_json(*health).text());
  } else {
    fmt::print("{}{}", status_text(*health), latency_budgets_text(health->latency));
  }
  return health->code();
}

}  // namespace esc::esctl
