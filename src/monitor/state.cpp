#include "esc/monitor/state.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "esc/async/busy.h"
#include "esc/base/sorting.h"
#include "esc/base/text.h"
#include "esc/base/wall_clock.h"
#include "esc/client/placement.h"
#include "esc/monitor/http_address.h"
#include "esc/monitor/placement_json.h"
#include "esc/wire/api/describe_nodes.h"

namespace esc::monitor {

namespace {

using wire::ErrorCode;

constexpr Nanos kStateAgeMax = 900 * kMillisecond;
constexpr Nanos kStateResponseWithin = 1 * kSecond;
constexpr Nanos kPermissionCheckTimeout = 2 * kSecond;
constexpr Nanos kStateOthersPause = 20 * kMillisecond;
constexpr std::size_t kEventsMax = 50;
constexpr std::size_t kLatencySeconds = 10;
constexpr double kPercentile = 0.99;
constexpr std::int32_t kNoticedTermsMs = 3'600'000;  // the first poll lists elections up to this age

double seconds_since(std::chrono::steady_clock::time_point then) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - then).count();
}

}  // namespace

Task<bool> may_not_watch(Kafka& kafka, const LocalNode& options) {
  if (!options.requires_authentication()) co_return false;
  const wire::DescribeClusterRequest request = client::authorized_operations_request();
  auto lease = co_await kafka.connect(options.kafka_address());
  if (!lease) co_return false;
  const auto reply = co_await (*lease)->call<wire::DescribeClusterResponse>(request, kPermissionCheckTimeout);
  co_return reply && !client::may_describe_cluster(reply->message);
}

Task<Json> State::newest() {
  const auto fresh = [this] { return !last_.is_null() && seconds_since(at_) * kSecond < kStateAgeMax; };
  while (refreshing_ && !fresh()) co_await kafka_.pause(kStateOthersPause);
  if (!fresh()) {
    const async::Busy busy(refreshing_);
    co_await refresh();
  }
  co_return last_;
}

// Lists all nodes, including those that are down. Keeps the previous list if the request fails.
Task<void> State::list_nodes() {
  if (nodes_.empty()) {
    hidden_ = co_await may_not_watch(kafka_, options_);
    if (hidden_) co_return;
  }
  const wire::DescribeNodesRequest request;
  const auto reply =
      co_await kafka_.ask<wire::DescribeNodesResponse>(async_client::Place::any_node(), request);
  hidden_ = reply && reply->message.error_code == ErrorCode::cluster_authorization_failed;
  if (hidden_) nodes_.clear();
  if (!reply || reply->message.nodes.empty()) co_return;
  std::vector<Node> nodes;
  for (const auto& described : reply->message.nodes) {
    Node node{.id = described.node_id,
              .address = client::address_text(described.host, described.port),
              .peer_address = described.peer_host.empty()
                                  ? ""
                                  : client::address_text(described.peer_host, described.peer_port),
              .rack = std::string(described.rack),
              .leaving = described.leaving};
    nodes.push_back(std::move(node));
  }
  nodes_ = std::move(nodes);
}

Task<void> State::ask(Node& node, wire::NodeStatusRequest request, Nanos within) {
  auto lease = co_await kafka_.connect(node.address);
  if (!lease) co_return;
  auto status = co_await (*lease)->call<wire::NodeStatusResponse>(request, within);
  if (status) node.status = std::move(*status);
  node.heard_ms = wall_ms();
}

Task<void> State::ask_all(std::vector<Node*> nodes, wire::NodeStatusRequest request, Nanos within) {
  Tasks asking;
  for (Node* const node : nodes) {
    node->status = {};
    asking.run(ask(*node, request, within));
  }
  const auto deadline = Clock::now() + std::chrono::nanoseconds(within);
  while (asking.count() > 0 && Clock::now() < deadline) co_await kafka_.pause(2 * kMillisecond);
}

Task<std::vector<State::Node>> State::query(wire::NodeStatusRequest request, Nanos within,
                                            std::int32_t only) {
  std::vector<Node> nodes;
  for (const Node& node : nodes_) {
    if (only < 0 || node.id == only) nodes.push_back({.id = node.id, .address = node.address});
  }
  std::vector<Node*> reachable;
  for (Node& node : nodes) {
    // A concurrent refresh() may have cleared the statuses in nodes_.
    if (const auto last = responded_.find(node.id); last != responded_.end() && !last->second) continue;
    node.failure = "it did not respond in time";
    reachable.push_back(&node);
  }
  co_await ask_all(reachable, request, within);
  co_return std::move(nodes);
}

Task<client::LatencyBudgets> State::latency_budgets() {
  const wire::NodeStatusRequest request{.sections = wire::status_section::kLatencyBudgets};
  const std::vector<Node> nodes = co_await query(request, kStateResponseWithin);
  co_return client::merge_latency_budgets(responses_of(nodes));
}

Task<void> State::refresh() {
  co_await list_nodes();
  std::vector<Node*> all;
  for (Node& node : nodes_) all.push_back(&node);
  const wire::NodeStatusRequest request;
  co_await ask_all(all, request, kStateResponseWithin);
  if (hidden_) co_return hide();
  const std::vector<RaftGroup> now = groups();
  note_changes(now);
  measure(now);
  at_ = Clock::now();
  last_ = json(now);
}

// Replaces the state with a permission notice, and discards the data that was collected earlier.
void State::hide() {
  records_ = -1;
  records_per_second_ = 0;
  p99_ms_ = -1;
  events_.clear();
  led_.clear();
  at_ = Clock::now();
  last_ = json({});
  last_["hidden"] = true;
  last_["level"] = word_of(Severity::warn);
  last_["sentence"] = "You need the Describe permission on the cluster to see its status.";
  for (const char* list : {"trouble", "notes", "may_be_stopped"}) last_[list] = Json::array();
  last_["cluster_id"] = options_.cluster_id;
}

// Uses the report of the leader with the highest term. Newly added Raft groups are omitted until they start.
std::vector<State::RaftGroup> State::groups() const {
  const std::size_t count = client::started_groups(words());
  std::vector<RaftGroup> groups(count);
  for (const Node& node : nodes_) {
    for (std::size_t i = 0; i < std::min(count, node.status->groups.size()); ++i) {
      const auto& told = node.status->groups[i];
      RaftGroup& group = groups[i];
      const auto& voters = told.voters.empty() ? told.placed_nodes : told.voters;
      if (group.voters.empty()) group.voters = {voters.begin(), voters.end()};
      if (told.leader_id != node.id || told.term < group.term) continue;
      group = {.leader = node.id,
               .term = told.term,
               .elected_ms = told.elected_ms,
               .records = told.records,
               .partitions = told.partitions,
               .voters = {told.voters.begin(), told.voters.end()},
               .behind = {},
               .behind_ms = {}};
      for (const auto& peer : told.peers) {
        // The target of a move shows as the progress of that move, and not as lag.
        if (told.is_newcomer(peer.node_id)) continue;
        group.behind[peer.node_id] =
            peer.position_known() ? std::max<std::int64_t>(told.last_index - peer.match_index, 0) : -1;
        group.behind_ms[peer.node_id] = peer.behind_ms;
      }
    }
  }
  return groups;
}

std::vector<client::NodeReport> State::responses_of(const std::vector<Node>& nodes) {
  std::vector<client::NodeReport> responses;
  for (const Node& node : nodes) {
    responses.push_back({.id = node.id,
                         .status = node.answers() ? &node.status.message : nullptr,
                         .failure = node.failure,
                         .heard_ms = node.heard_ms});
  }
  return responses;
}

void State::note(std::string text) {
  events_.push_front({wall_ms(), std::move(text)});
  if (events_.size() > kEventsMax) events_.pop_back();
}

void State::note_changes(const std::vector<RaftGroup>& groups) {
  for (const Node& node : nodes_) {
    const auto before = responded_.find(node.id);
    if (before != responded_.end() && before->second != node.answers())
      note(fmt::format("Node {} {}", node.id, node.answers() ? "is up again" : "became unreachable"));
    responded_[node.id] = node.answers();
  }
  const bool first = led_.empty();
  led_.resize(groups.size(), {-1, 0});
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const RaftGroup& group = groups[i];
    if (group.leader < 0 || led_[i].second == group.term) continue;
    if (!first && led_[i].first != group.leader) {
      note(fmt::format("Node {} leads Raft group {}{}", group.leader, i,
                       led_[i].first < 0 ? "" : fmt::format(" (previous leader: node {})", led_[i].first)));
    }
    // The time of an election before the first poll is computed from its reported age.
    if (first && group.elected_ms >= 0 && group.elected_ms < kNoticedTermsMs) {
      note(fmt::format("Node {} leads Raft group {}", group.leader, i));
      events_.front().at -= group.elected_ms;
    }
    led_[i] = {group.leader, group.term};
  }
  sort_by(events_, std::greater(), &Event::at);
}

// Computes the cluster's record rate, and this node's p99 produce latency over the last ten seconds.
void State::measure(const std::vector<RaftGroup>& groups) {
  std::int64_t records = 0;
  for (const RaftGroup& group : groups) records += group.records;
  const double elapsed = seconds_since(at_);
  // A Raft group without a leader reports no count, so the previous values are kept.
  if (std::ranges::count(groups, -1, &RaftGroup::leader) == 0) {
    if (records_ >= 0)
      records_per_second_ = static_cast<double>(std::max<std::int64_t>(records - records_, 0)) / elapsed;
    records_ = records;
  }
  if (elapsed > kLatencySeconds) latencies_.clear();  // the snapshots are too old
  const auto total = std::make_unique<obs::Histogram>();
  options_.metrics->add_histogram("esc_produce_latency_seconds", *total);
  std::vector<std::uint64_t> buckets(obs::Histogram::kBucketCount);
  for (std::size_t i = 0; i < buckets.size(); ++i) buckets[i] = total->bucket_count(i);
  latencies_.push_back(std::move(buckets));
  if (latencies_.size() > kLatencySeconds) latencies_.pop_front();
  const auto& newest = latencies_.back();
  const auto& oldest = latencies_.front();
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < newest.size(); ++i) count += newest[i] - oldest[i];
  p99_ms_ = -1;
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < newest.size() && count > 0 && p99_ms_ < 0; ++i) {
    seen += newest[i] - oldest[i];
    if (static_cast<double>(seen) >= kPercentile * static_cast<double>(count))
      p99_ms_ = static_cast<double>(obs::Histogram::bucket_highest(i)) / kMillisecond;
  }
}

Json State::node_json(const Node& node, const std::vector<RaftGroup>& groups) const {
  std::int64_t behind = 0;
  bool known = true;
  for (const RaftGroup& group : groups) {
    const auto found = group.behind.find(node.id);
    if (found != group.behind.end()) behind = std::max(behind, found->second);
    if (group.leader < 0 || (found != group.behind.end() && found->second < 0)) known = false;
  }
  Json json = {
      {"id", node.id}, {"address", node.address}, {"answers", node.answers()}, {"leaving", node.leaving}};
  json["peer_address"] = node.peer_address.empty() ? Json(nullptr) : Json(node.peer_address);
  json["rack"] = node.rack.empty() ? Json(nullptr) : Json(node.rack);
  const std::string console = reachable_http_address(std::string(node.status->console_listen), node.address);
  json["console_url"] = nullptr;
  if (!console.empty())
    json["console_url"] = fmt::format("{}://{}/", node.status->console_tls ? "https" : "http", console);
  json["version"] = node.status->version;
  json["uptime_ms"] = node.status->uptime_ms;
  json["cores"] = node.status->cores;
  json["cpus"] = json::or_null(node.status->cpus);
  json["memory_limit_bytes"] = json::or_null(node.status->memory_limit_bytes);
  json["disk"] = nullptr;
  if (node.status->disk_bytes > 0)
    json["disk"] = {{"total_bytes", node.status->disk_bytes}, {"free_bytes", node.status->disk_free_bytes}};
  json["disks"] = Json::array();
  for (const auto& disk : node.status->disks) {
    json["disks"].push_back({{"directory", shown(disk.directory)},
                             {"total_bytes", disk.total_bytes},
                             {"free_bytes", disk.free_bytes}});
  }
  json["leads"] = std::ranges::count(groups, node.id, &RaftGroup::leader);
  json["behind_entries"] = known ? Json(behind) : Json(nullptr);
  return json;
}

Json State::json(const std::vector<RaftGroup>& groups) const {
  std::vector<NodeStatus> node_views;
  for (const Node& node : nodes_) node_views.push_back({node.id, node.answers()});
  std::vector<RaftGroupStatus> group_views;
  for (const RaftGroup& group : groups) group_views.push_back({group.leader, group.voters});
  const client::Health health = client::evaluate_health(words());
  const ClusterSummary cluster_summary = summarize_cluster(node_views, group_views, health);
  Json json = {
      {"at", wall_ms()}, {"level", word_of(cluster_summary.level)}, {"sentence", cluster_summary.sentence}};
  json["trouble"] = health.unhealthy;
  for (const std::string& text : health.degraded) json["trouble"].push_back(text);
  json["notes"] = health.notes;
  json["may_be_stopped"] = health.may_stop;
  std::string_view cluster;
  for (const Node& node : nodes_) {
    if (node.answers()) cluster = node.status->cluster_id;
  }
  json["cluster_id"] = cluster;
  json["node"] = options_.node;
  json["nodes"] = Json::array();
  for (const Node& node : nodes_) json["nodes"].push_back(node_json(node, groups));
  std::int64_t partitions = 0;
  const std::vector<client::GroupPlacement> placements = client::placements_of(words());
  json["groups"] = Json::array();
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const RaftGroup& group = groups[i];
    partitions += group.partitions;
    json["groups"].push_back({{"group", i},
                              {"leader", json::or_null(group.leader)},
                              {"term", group.term},
                              {"elected_ms", json::or_null(group.elected_ms)},
                              {"voters", group.voters},
                              {"nodes", placements[i].nodes},
                              {"partitions", json::or_null(placements[i].partitions)},
                              {"bytes", json::or_null(placements[i].bytes)}});
  }
  json["balance"] = balance_json(client::leader_status(words(), 0), placements);
  json["partitions"] = partitions;
  json["events"] = records_;
  json["events_per_second"] = records_per_second_;
  // Without a list of nodes, no broker has confirmed that the user may describe the cluster.
  json["p99_ms"] = p99_ms_ < 0 || nodes_.empty() ? Json(nullptr) : Json(p99_ms_);
  json["log"] = Json::array();
  for (const Event& event : events_) json["log"].push_back({{"at", event.at}, {"text", event.text}});
  return json;
}

}  // namespace esc::monitor
