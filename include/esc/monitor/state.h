// The cluster as it is now: what the nodes say of themselves, at most once a second, and only while somebody
// looks. What has changed since somebody began to look is remembered.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "esc/async_client/kafka.h"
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

  // As JSON; docs/reference/http-api.md says what it has. One that was made for somebody else is as good for
  // a second.
  [[nodiscard]] Task<Json> newest();

  // What the nodes have said then, valid until the next newest().
  [[nodiscard]] std::vector<client::NodeReport> words() const;
  // A Raft group, as its leader knows it.
  struct RaftGroup {
    std::int32_t leader = -1;
    std::int64_t term = 0;
    std::int64_t elected_ms = -1;
    std::int64_t records = 0;
    std::int64_t partitions = 0;
    std::vector<std::int32_t> voters;
    std::map<std::int32_t, std::int64_t> behind;     // entries, by follower; -1: unknown
    std::map<std::int32_t, std::int64_t> behind_ms;  // -1: not said
  };
  [[nodiscard]] std::vector<RaftGroup> groups() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Node {
    std::int32_t id = 0;
    std::string address;  // for clients
    bool leaving = false;
    client::Reply<wire::NodeStatusResponse> status;  // empty: it does not answer
    std::int64_t heard_ms = 0;                       // when it answered
    [[nodiscard]] bool answers() const { return status.memory != nullptr; }
  };
  struct Event {
    std::int64_t at = 0;
    std::string text;
  };

  Task<void> refresh();
  Task<void> list_nodes();
  Task<void> ask(Node& node, std::size_t& open);
  void note_changes(const std::vector<RaftGroup>& groups);
  void note(std::string text);
  void measure(const std::vector<RaftGroup>& groups);
  void hide();
  [[nodiscard]] Json json(const std::vector<RaftGroup>& groups) const;
  [[nodiscard]] Json node_json(const Node& node, const std::vector<RaftGroup>& groups) const;

  Kafka& kafka_;
  const LocalNode& options_;
  Json last_;
  Clock::time_point at_{};
  bool refreshing_ = false;
  bool hidden_ = false;  // the user has no right to see it
  std::vector<Node> nodes_;
  Tasks asking_;  // before the nodes

  std::map<std::int32_t, bool> responded_;                  // by node, last time
  std::vector<std::pair<std::int32_t, std::int64_t>> led_;  // leader and term by group, last time
  std::deque<Event> events_;

  std::int64_t records_ = -1;
  double records_per_second_ = 0;
  std::deque<std::vector<std::uint64_t>> latencies_;  // buckets, second by second
  double p99_ms_ = -1;
};

}  // namespace esc::monitor
