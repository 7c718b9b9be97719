// The machines of one scripted test: whole nodes as escsim composes them, with fixed latencies, the timings
// that escd ships with, and no fault but those that the test injects.
//
// Virtual time passes only inside run_for() and run_until(). Both throw when escsim's model finds a
// violation, such as two leaders in one term or an acknowledged record that no node has committed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "world/host.h"

namespace esc::failover {

using escsim::Host;

// w and r of docs/reference/failures.md.
inline constexpr Nanos kWrite = 2 * kMillisecond;
inline constexpr Nanos kRoundTrip = kMillisecond;

struct ClusterOptions {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 3;
  std::uint32_t cores = 1;
  std::uint32_t groups = 1;
  std::uint32_t later_groups = 0;  // how many of them the new cluster is expected to add by itself
};

class Cluster {
 public:
  explicit Cluster(const ClusterOptions& options);
  ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // Changes the options of a node at each of its boots. May be empty.
  std::function<void(const Host&, shard::ShardOptions&)> configure;

  [[nodiscard]] Host& node(std::uint32_t number) { return *hosts_.at(number - 1); }
  [[nodiscard]] const std::vector<std::unique_ptr<Host>>& nodes() const { return hosts_; }
  // A machine that is no part of the cluster's history: the model does not compare its data with the others'.
  [[nodiscard]] Host& add_outsider(std::uint32_t number);
  // The node that leads the Raft group in the highest term and accepts records; null if there is none.
  [[nodiscard]] Host* leader(RaftGroupId group) const;
  // Every node serves clients, votes in every Raft group that is placed on it, and has committed as much as
  // the leader.
  [[nodiscard]] bool healthy() const;

  // Makes healthy() expect one more Raft group, and returns its id.
  RaftGroupId expect_child() {
    ++scenario_.later_groups;
    return RaftGroupId(scenario_.groups++);
  }

  [[nodiscard]] Nanos now() const { return clock_.now(); }
  void run_for(Nanos duration);
  // Returns the time that has passed. Throws if `condition` is still false after `limit`.
  Nanos run_until(std::string_view what, const std::function<bool()>& condition, Nanos limit = 10 * kSecond);

  // The lines of a node's server log that contain both texts.
  [[nodiscard]] std::size_t count_log(const Host& host, std::string_view event,
                                      std::string_view detail = {}) const;
  // The server logs of all nodes.
  [[nodiscard]] std::string log() const;

  [[nodiscard]] escsim::World& world() { return world_; }
  [[nodiscard]] sim::Network& network() { return network_; }
  [[nodiscard]] sim::HostNumber next_client_number() { return next_client_++; }

 private:
  void step();

  escsim::Scenario scenario_;
  Prng prng_;
  sim::SimClock clock_;
  escsim::Trace trace_{clock_, false};
  escsim::Model model_;
  escsim::Model outsiders_model_;
  sim::Network network_;
  sim::DatagramPaths datagrams_;
  int log_fd_;
  obs::Logger logger_;
  escsim::World world_;
  escsim::World outsiders_world_;
  std::vector<std::unique_ptr<Host>> hosts_;
  std::vector<std::unique_ptr<Host>> outsiders_;
  sim::HostNumber next_client_ = 101;
};

}  // namespace esc::failover
