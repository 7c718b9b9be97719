// What every test of docs/reference/failures.md starts from: a healthy cluster, and a producer that writes to
// one partition. After the test the fixture reads that partition back and checks every acknowledged record.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "cluster.h"
#include "kafka_client.h"

namespace esc::failover {

// The limits are written as the page has them, so that a changed default of the product fails a test.
inline constexpr Nanos kElection = 3 * kWrite + 3 * kRoundTrip;
inline constexpr Nanos kSilentFailover = (400 + 100) * kMillisecond + kElection;
// The page leaves out the processor's time: each iteration of a simulated event loop takes up to 2 us.
inline constexpr Nanos kProcessing = 200 * kMicrosecond;

class ClusterTest : public testing::Test {
 protected:
  using Configure = std::function<void(const Host&, shard::ShardOptions&)>;

  // The observed partition is in the last Raft group. Raft group g is led by node g + 1.
  void start(const ClusterOptions& options, Configure configure = {});
  void TearDown() override;

  [[nodiscard]] Cluster& cluster() { return *cluster_; }
  [[nodiscard]] KafkaClient& client() { return *client_; }
  [[nodiscard]] Producer& producer() { return *producer_; }
  [[nodiscard]] RaftGroupId group() const { return group_; }
  [[nodiscard]] TopicPartition partition() const { return partition_; }
  [[nodiscard]] TopicPartition partition_in(RaftGroupId id);
  // These three refer to the observed Raft group, and throw if it has no leader.
  [[nodiscard]] Host& leader();
  [[nodiscard]] Host& follower(std::size_t index);
  [[nodiscard]] Term term() { return leader().group(group_)->term(); }
  [[nodiscard]] std::string group_directory(const Host& host) const;

  // Each sends one request for the observed partition and waits for its outcome.
  Response produce(const Host& node) { return client_->await(client_->produce(node, partition_)); }
  Response fetch(const Host& node, std::int64_t offset = 0);
  Response metadata(const Host& node) { return client_->await(client_->metadata(node, partition_)); }
  // Produces this much to the leader, in records of 4 KiB.
  void produce_bytes(std::uint64_t bytes, TopicPartition to);

  // Each runs the cluster until the condition holds, and returns the time that has passed.
  Nanos await_successor(const Host& old_leader);
  Nanos await_healthy();
  Nanos await_exit(const Host& host);
  void await_checkpoint(const Host& host);

  // Each blocks one direction of the network between a node and all other nodes. Clients still reach it.
  void block_from(const Host& host);
  void block_to(const Host& host);

  // Since the start, every request of the producer was acknowledged at once, by one leader in one term.
  void expect_undisturbed_clients();
  // For a test whose Raft group cannot serve at its end.
  void omit_final_read() { final_read_ = false; }

  // Runs a test's script with the bug in every node. The model or the script must report a failure that
  // contains `sign`.
  void expect_detection(auto bug, std::string_view sign, const std::function<void()>& script) {
    inject_ = [bug](shard::ShardOptions& options) { escsim::switch_on(options, bug); };
    expect_failure(sign, script);
  }
  // Applies the bug of expect_detection(), if any. start() does this for its own cluster.
  void inject(shard::ShardOptions& options) const { inject_(options); }

  void check_acknowledged_records();

 private:
  void expect_failure(std::string_view sign, const std::function<void()>& script);
  // Returns null unless the Raft group that has the partition has a leader.
  [[nodiscard]] const Host* leader_of(TopicPartition wanted) const;

  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<KafkaClient> client_;
  std::unique_ptr<Producer> producer_;
  RaftGroupId group_;
  TopicPartition partition_;
  Term first_term_;
  bool final_read_ = true;
  std::function<void(shard::ShardOptions&)> inject_ = [](shard::ShardOptions&) {};
};

// The seeds differ in the number of cores and Raft groups, in the node that leads, and in the moment of the
// fault between two heartbeats.
inline constexpr std::array kSeeds = {ClusterOptions{.seed = 1, .cores = 1, .groups = 1},
                                      ClusterOptions{.seed = 2, .cores = 2, .groups = 2},
                                      ClusterOptions{.seed = 3, .cores = 1, .groups = 3}};
// For tests that assert no time limit that depends on the moment of the fault.
inline constexpr std::array kTwoSeeds = {kSeeds[0], kSeeds[1]};

// A test of this fixture runs with each of kSeeds.
class Failover : public ClusterTest, public testing::WithParamInterface<ClusterOptions> {
 protected:
  void start(Configure configure = {}) { ClusterTest::start(GetParam(), std::move(configure)); }
  void start_nodes(std::uint32_t nodes);
};

class FailoverTwice : public Failover {};  // with each of kTwoSeeds

// A test of this fixture covers much virtual time or needs a certain cluster, and runs once.
class FailoverOnce : public ClusterTest {};

void PrintTo(const ClusterOptions& options, std::ostream* out);

}  // namespace esc::failover
