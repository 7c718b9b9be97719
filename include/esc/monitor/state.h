// Collects the current status of all nodes for the console. It polls the nodes on demand, at most once a
// second, and keeps a list of recent changes such as elections.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "esc/async_client/kafka.h"
#include "esc/client/latency_budgets.h"
#include "esc/monitor/cluster_summary.h"
#include "esc/monitor/local_node.h"
#include "esc/monitor/names.h"
#include "esc/obs/metrics.h"
#include "esc/wire/api/node_status.h"

namespace esc::monitor {

// Returns true if this node's broker reports that the caller lacks Describe on the cluster. The broker logs
// no denial for this check.
[[nodiscard]] Task<bool> may_not_watch(Kafka& kafka, const LocalNode& options);

class State {
 public:
  State(Kafka& kafka, const LocalNode& options) : kafka_(kafka), options_(options) {}
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  // Returns the state as JSON (docs/reference/openapi.yaml). The result is cached for one second.
  [[nodiscard]] Task<Json> newest();

  // Returns the node reports that the last newest() used. They are valid until the next newest().
  [[nodiscard]] std::vector<client::NodeReport> words() const { return responses_of(nodes_); }
  // The state of a Raft group, as its leader reports it.
  struct RaftGroup {
    std::int32_t leader = -1;
    std::int64_t term = 0;
    std::int64_t elected_ms = -1;  // the time since the leader's election; -1 if unknown
    std::int64_t records = 0;
    std::int64_t partitions = 0;
    std::vector<std::int32_t> voters;
    std::map<std::int32_t, std::int64_t> behind;     // each follower's lag in entries; -1 if unknown
    std::map<std::int32_t, std::int64_t> behind_ms;  // each follower's lag in time; -1 if unknown
  };
  [[nodiscard]] std::vector<RaftGroup> groups() const;

  struct Node {
    std::int32_t id = 0;
    std::string address;       // the node's Kafka address
    std::string peer_address;  // empty for a standalone node
    std::string rack;
    bool leaving = false;
    client::Reply<wire::NodeStatusResponse> status;  // empty if the node did not respond
    std::int64_t heard_ms = 0;                       // when the node responded
    std::string failure{};                           // set only by query()
    [[nodiscard]] bool answers() const { return status.memory != nullptr; }
  };
  // Requests optional sections from the nodes that responded to the last newest(). The result also has the
  // other nodes. `only` selects one node, unless it is -1.
  [[nodiscard]] Task<std::vector<Node>> query(wire::NodeStatusRequest request, Nanos within,
                                              std::int32_t only = -1);
  // The result points into `nodes`.
  [[nodiscard]] static std::vector<client::NodeReport> responses_of(const std::vector<Node>& nodes);
  // Queries the nodes of the last newest().
  [[nodiscard]] Task<client::LatencyBudgets> latency_budgets();

 private:
  using Clock = std::chrono::steady_clock;
  // An entry in the list of recent changes.
  struct Event {
    std::int64_t at = 0;
    std::string text;
  };

  Task<void> refresh();
  Task<void> list_nodes();
  // Sets the status of each node that responds in time.
  Task<void> ask_all(std::vector<Node*> nodes, wire::NodeStatusRequest request, Nanos within);
  Task<void> ask(Node& node, wire::NodeStatusRequest request, Nanos within);
  void note_changes(const std::vector<RaftGroup>& groups);
  void note(std::string text);
  // Updates the cluster's record rate and this node's p99 produce latency.
  void measure(const std::vector<RaftGroup>& groups);
  // Replaces the state with a notice that the user lacks Describe on the cluster.
  void hide();
  [[nodiscard]] Json json(const std::vector<RaftGroup>& groups) const;
  [[nodiscard]] Json node_json(const Node& node, const std::vector<RaftGroup>& groups) const;

  Kafka& kafka_;
  const LocalNode& options_;
  Json last_;               // the cached result of newest()
  Clock::time_point at_{};  // when last_ was built
  bool refreshing_ = false;
  bool hidden_ = false;  // true if the user lacks Describe on the cluster
  std::vector<Node> nodes_;

  std::map<std::int32_t, bool> responded_;                  // whether each node responded last time
  std::vector<std::pair<std::int32_t, std::int64_t>> led_;  // each Raft group's last leader and term
  std::deque<Event> events_;

  std::int64_t records_ = -1;
  double records_per_second_ = 0;
  // A snapshot of the produce latency histogram from each of the last ten polls, oldest first.
  std::deque<std::vector<std::uint64_t>> latencies_;
  double p99_ms_ = -1;
};

}  // namespace esc::monitor
