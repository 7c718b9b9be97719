// Five nodes with two Raft groups that the tests move. A producer writes to Raft group 1.
#pragma once

#include "fixture.h"

namespace esc::failover {

class ReplicaMove : public ClusterTest {
 protected:
  using Nodes = std::vector<std::int32_t>;

  // Leaves Raft group 1 on nodes 2, 1 and 3.
  void start(const Configure& configure = {}) {
    ClusterTest::start({.nodes = 5, .cores = 2, .groups = 2}, configure);
    move({2, 1, 3});
  }
  void start_with_slow_copies() {
    start([](const Host&, shard::ShardOptions& options) {
      options.group.retain_bytes = 16 * kKiB;
      options.broker.copy_bytes_per_second = 64 * kKiB;
    });
    produce_bytes(256 * kKiB, partition());
    cluster().run_for(3100 * kMillisecond);
  }
  void begin_move(RaftGroupId id, const Nodes& nodes) {
    ASSERT_EQ(client().await(client().move(*cluster().leader(RaftGroupId(0)), id, nodes)).outcome, kSuccess);
  }
  void begin_move(const Nodes& nodes) { begin_move(group(), nodes); }
  void await_move() {
    cluster().run_until("the move is complete", [this] { return cluster().healthy(); }, 30 * kSecond);
  }
  void move(const Nodes& nodes) {
    begin_move(nodes);
    await_move();
  }
  void await_placement() {
    cluster().run_until("the catalog has ended the move",
                        [this] { return !cluster().leader(RaftGroupId(0))->placement(group()).moving(); });
  }
  Nodes voters() {
    Nodes nodes;
    for (const NodeId voter : leader().group(group())->core().configuration().voters)
      nodes.push_back(static_cast<std::int32_t>(voter.value()));
    return nodes;
  }
  static bool exists(Host& host, const std::string& path) {
    return sim::SimFiles(host.files()).exists(path).value();
  }
  Host& node(std::uint32_t number) { return cluster().node(number); }
};

inline const broker::ClusterView& view_of(const Host& host) {
  return host.shards().back()->broker().context().cluster();
}

// Nodes 1 and 2 follow the catalog. They form a majority of Raft group 1, which node 2 leads.
class ReplicaMoveOfCatalog : public ReplicaMove {
 protected:
  void start(const Configure& configure = {}) {
    ReplicaMove::start(configure);
    move_catalog({4, 5, 3});
  }
  void move_catalog(const Nodes& nodes) {
    begin_move(catalog::kCatalogGroup, nodes);
    await_move();
    const Host& first = node(static_cast<std::uint32_t>(nodes.front()));
    cluster().run_until("the first node is the controller",
                        [&] { return cluster().leader(catalog::kCatalogGroup) == &first; });
    cluster().run_for(100 * kMillisecond);
  }
  std::string create(const Host& through, std::string_view topic, std::int32_t partitions = 1) {
    return client().await(client().create_topic(through, topic, partitions)).outcome;
  }
  void await_current(const Host& host) {
    cluster().run_until("the catalog is current", [&] { return view_of(host).current(); });
  }
  void restart(Host& host) {
    host.crash(sim::CrashKind::process);
    host.boot();
  }
};

}  // namespace esc::failover
