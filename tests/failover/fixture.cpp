#include "fixture.h"

#include <gtest/gtest-spi.h>

#include <iostream>
#include <stdexcept>

#include "esc/replica/raft_group_directory.h"

namespace esc::failover {

INSTANTIATE_TEST_SUITE_P(Seeds, Failover, testing::ValuesIn(kSeeds));
INSTANTIATE_TEST_SUITE_P(Seeds, FailoverTwice, testing::ValuesIn(kTwoSeeds));

void PrintTo(const ClusterOptions& options, std::ostream* out) {
  *out << "seed " << options.seed << ", " << options.cores << " cores, " << options.groups << " Raft groups";
}

void Failover::start_nodes(std::uint32_t nodes) {
  ClusterOptions options = GetParam();
  options.nodes = nodes;
  ClusterTest::start(options);
}

void ClusterTest::start(const ClusterOptions& options, Configure configure) {
  producer_.reset();  // a test may start several clusters in turn
  client_.reset();
  cluster_.reset();
  cluster_ = std::make_unique<Cluster>(options);
  cluster_->configure = [this, own = std::move(configure)](const Host& host, shard::ShardOptions& of_core) {
    inject(of_core);
    if (own) own(host, of_core);
  };
  client_ = std::make_unique<KafkaClient>(*cluster_);
  group_ = RaftGroupId(options.groups - 1);
  for (const auto& host : cluster_->nodes()) host->boot();
  await_healthy();
  // The leaders would move to the preferred nodes after five seconds, in the middle of a test.
  for (RaftGroupId id(0); id <= group_; ++id) {
    const Host& preferred = cluster_->node(id.value() % options.nodes + 1);
    cluster_->leader(id)->group(id)->hurry_balance();
    cluster_->run_until("the preferred node leads", [&] { return cluster_->leader(id) == &preferred; });
  }
  await_healthy();
  const auto partitions = static_cast<std::int32_t>(options.groups);
  const Response created =
      client_->await(client_->create_topic(cluster_->node(1), escsim::kTopic, partitions));
  if (created.outcome != kSuccess) throw std::runtime_error("CreateTopics: " + created.outcome);
  cluster_->run_for(20 * kMillisecond);
  partition_ = partition_in(group_);
  first_term_ = term();
  producer_ = std::make_unique<Producer>(*cluster_, partition_);
  producer_->start(leader());
  cluster_->run_for(Prng(options.seed).between(100 * kMillisecond, 150 * kMillisecond));
}

void ClusterTest::TearDown() {
  if (cluster_ == nullptr) return;
  if (!HasFailure() && final_read_) {
    EXPECT_NO_THROW(check_acknowledged_records());
  }
  if (HasFailure()) std::cout << cluster_->log();
}

void ClusterTest::expect_failure(std::string_view sign, const std::function<void()>& script) {
  omit_final_read();
  testing::TestPartResultArray results;
  std::string failures;
  try {
    const testing::ScopedFakeTestPartResultReporter reporter(&results);
    script();
  } catch (const std::runtime_error& error) {
    failures = error.what();
  }
  for (int i = 0; i < results.size(); ++i) failures += results.GetTestPartResult(i).message();
  EXPECT_NE(failures.find(sign), std::string::npos) << failures;
}

const Host* ClusterTest::leader_of(TopicPartition wanted) const {
  const auto is_wanted = [wanted](const replica::Partition* stored) {
    return stored->identity().topic == wanted.topic && stored->identity().index == wanted.index;
  };
  for (RaftGroupId id(0); id.value() < cluster_->world().scenario.groups; ++id) {
    const Host* const host = cluster_->leader(id);
    if (host != nullptr && std::ranges::any_of(host->group(id)->partitions(), is_wanted)) return host;
  }
  return nullptr;
}

void ClusterTest::check_acknowledged_records() {
  producer_->stop();
  KafkaClient reader(*cluster_);
  ASSERT_FALSE(producer_->acknowledgements().empty());
  std::vector<std::int64_t> ends(group_.value() + 1);
  for (TopicPartition read; std::cmp_less(read.index, ends.size()); ++read.index) {
    std::int64_t& end = ends[static_cast<std::size_t>(read.index)];
    cluster_->run_until("the partition has a leader", [&] { return leader_of(read) != nullptr; });
    for (bool more = true; more;) {
      const Response response = reader.await(reader.fetch(*leader_of(read), read, end));
      ASSERT_EQ(response.outcome, kSuccess);
      more = response.offset > end;
      end = response.offset;
    }
  }
  escsim::Model& model = cluster_->world().model;
  model.check_final(ends);
  EXPECT_EQ(model.failure(), "");
}

TopicPartition ClusterTest::partition_in(RaftGroupId id) {
  for (const auto& host : cluster_->nodes()) {
    if (host->group(id) == nullptr) continue;
    for (const replica::Partition* stored : host->group(id)->partitions()) {
      if (stored->identity().topic == escsim::kTopic) return {.index = stored->identity().index};
    }
  }
  throw std::runtime_error("the Raft group has no partition of the topic");
}

Host& ClusterTest::leader() {
  Host* const host = cluster_->leader(group_);
  if (host == nullptr) throw std::runtime_error("the Raft group has no leader");
  return *host;
}

Host& ClusterTest::follower(std::size_t index) {
  return *cluster_->nodes()[(leader().number() + index) % cluster_->nodes().size()];
}

std::string ClusterTest::group_directory(const Host& host) const {
  return escsim::directory_of(host.number()) + "/" + replica::group_directory(group_);
}

Response ClusterTest::fetch(const Host& node, std::int64_t offset) {
  return client_->await(client_->fetch(node, partition_, offset));
}

void ClusterTest::produce_bytes(std::uint64_t bytes, TopicPartition to) {
  std::vector<Request> requests;
  for (std::uint64_t sent = 0; sent < bytes; sent += 4 * kKiB)
    requests.push_back(client_->produce(leader(), to, 4 * kKiB));
  for (const Request& request : requests) EXPECT_EQ(client_->await(request).outcome, kSuccess);
}

Nanos ClusterTest::await_successor(const Host& old_leader) {
  return cluster_->run_until("another node leads", [&] {
    const Host* const host = cluster_->leader(group_);
    return host != nullptr && host != &old_leader;
  });
}

Nanos ClusterTest::await_healthy() {
  return cluster_->run_until("the cluster is healthy", [this] { return cluster_->healthy(); });
}

Nanos ClusterTest::await_exit(const Host& host) {
  return cluster_->run_until("the process ends", [&] { return !host.running(); });
}

void ClusterTest::await_checkpoint(const Host& host) {
  const replica::RaftGroupStats& stats = host.group(group_)->stats();
  const std::uint64_t before = stats.checkpoints;
  cluster_->run_until("the node writes a checkpoint", [&] { return stats.checkpoints > before; });
}

void ClusterTest::block_from(const Host& host) {
  for (const auto& other : cluster_->nodes()) cluster_->network().block(host.number(), other->number());
}

void ClusterTest::block_to(const Host& host) {
  for (const auto& other : cluster_->nodes()) cluster_->network().block(other->number(), host.number());
}

void ClusterTest::expect_undisturbed_clients() {
  producer_->await_acknowledgement();
  EXPECT_EQ(producer_->failures().size(), 0u);
  EXPECT_LE(producer_->longest_wait(), 3 * kWrite + 3 * kRoundTrip + kProcessing);
  EXPECT_EQ(term().value(), first_term_.value());
}

}  // namespace esc::failover
