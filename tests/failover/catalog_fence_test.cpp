// Leaders that cannot reach the controller, and the changes that must wait for them.
#include "move_fixture.h"

namespace esc::failover {
namespace {

constexpr TopicPartition kRecreated{escsim::kRecreatedTopic};
constexpr TopicPartition kAdjusted{escsim::kAdjustedTopic};
constexpr std::string_view kTimedOut = "REQUEST_TIMED_OUT";

// Raft group 0 is on nodes 4, 5 and 3, and Raft group 1 on nodes 2, 1 and 3. The first ones lead.
class OutdatedCatalog : public ReplicaMoveOfCatalog {
 protected:
  void start() {
    ReplicaMoveOfCatalog::start([](const Host&, shard::ShardOptions& options) {
      options.group.retention_interval = 100 * kMillisecond;
    });
  }
  // Returns the topic's partition in Raft group 1.
  TopicPartition create_in_both(std::string_view topic) {
    EXPECT_EQ(create(node(4), topic, 2), kSuccess);
    const auto& partitions = view_of(node(4)).find(topic)->topic->partitions;
    return {topic, partitions[0].group == group() ? 0 : 1};
  }
  void cut(std::initializer_list<std::uint32_t> side, std::initializer_list<std::uint32_t> others) {
    for (const std::uint32_t one : side) {
      for (const std::uint32_t other : others) {
        cluster().network().block(one, other);
        cluster().network().block(other, one);
      }
    }
  }
  void cut_off_raft_group() { cut({1, 2}, {3, 4, 5}); }
  Response remove(const Host& through, std::string_view topic) {
    return client().await(client().delete_topic(through, topic));
  }
  Response set_retention(std::string_view ms) {
    return client().await(client().configure(node(4), kAdjusted.topic, "retention.ms", ms));
  }
  TopicPartition write_expiring_record(std::string_view ms) {
    const TopicPartition partition = create_in_both(kAdjusted.topic);
    EXPECT_EQ(set_retention(ms).outcome, kSuccess);
    EXPECT_EQ(client().await(client().produce(node(2), partition)).outcome, kSuccess);
    return partition;
  }
  bool has_first_record(TopicPartition partition) {
    return client().await(client().fetch(leader(), partition, 0)).offset == 1;
  }
  static std::int64_t cleanup_paused(const Host& host) {
    return host.shards().front()->broker().context().metrics().cleanup_paused.value();
  }

  void expect_transfer_after_one_cut_link() {
    start();
    const TopicPartition expiring = write_expiring_record("6500");
    cut({2}, {4});
    cluster().run_until(
        "a voter with a lease leads",
        [this] { return cluster().leader(group()) != nullptr && &leader() != &node(2); }, 8 * kSecond);
    EXPECT_EQ(cluster().count_log(node(2), "leadership_offered", "cannot reach the controller"), 1U);
    const Term transferred = term();
    cluster().run_for(12 * kSecond);
    EXPECT_FALSE(has_first_record(expiring));
    EXPECT_EQ(term(), transferred) << "the preferred node has no lease";
    EXPECT_EQ(cleanup_paused(node(2)), 1);
    cluster().network().unblock_all();
    cluster().run_until("the preferred node leads again",
                        [this] { return cluster().leader(group()) == &node(2); });
    EXPECT_EQ(cleanup_paused(node(2)), 0);
  }
};

TEST_F(OutdatedCatalog, with_one_cut_link_changes_succeed_and_bind_the_leader) {
  start();
  const TopicPartition old = create_in_both(kRecreated.topic);
  const TopicPartition expiring = write_expiring_record("7000");
  cut({2}, {4});
  const Response deleted = remove(node(4), kRecreated.topic);
  EXPECT_EQ(deleted.outcome, kSuccess);
  EXPECT_LE(deleted.received_at - deleted.sent_at, 1400 * kMillisecond);
  EXPECT_EQ(client().await(client().produce(node(2), old)).outcome, "UNKNOWN_TOPIC_OR_PARTITION");
  EXPECT_EQ(create(node(4), kRecreated.topic), kSuccess);
  const Response changed = set_retention("-1");
  EXPECT_EQ(changed.outcome, kSuccess);
  EXPECT_LE(changed.received_at - changed.sent_at, 6 * kSecond);
  cluster().run_for(5 * kSecond);
  EXPECT_TRUE(has_first_record(expiring));
}

TEST_F(OutdatedCatalog, a_leader_without_a_lease_transfers_leadership_and_retention_continues) {
  expect_transfer_after_one_cut_link();
}

TEST_F(OutdatedCatalog, a_leader_that_stays_without_a_lease_is_detected) {
  expect_detection(replica::InjectedBug::leads_without_lease, "a voter with a lease leads",
                   [this] { expect_transfer_after_one_cut_link(); });
}

TEST_F(OutdatedCatalog, the_name_of_a_topic_stays_taken_until_a_cut_off_raft_group_confirms_the_deletion) {
  start();
  const TopicPartition old = create_in_both(kRecreated.topic);
  cut_off_raft_group();
  for (const Host* const through : {&node(4), &node(5)}) {  // the retry finds no topic, and is forwarded
    const Response deleted = remove(*through, kRecreated.topic);
    EXPECT_EQ(deleted.outcome, kTimedOut);
    EXPECT_TRUE(deleted.message.starts_with("the change was applied, but Raft group 1 did not confirm"))
        << deleted.message;
    EXPECT_EQ((deleted.received_at - deleted.sent_at) / kSecond, 8);
  }
  EXPECT_EQ(client().await(client().produce(node(2), old)).outcome, kSuccess) << "the leader cannot know";

  node(4).terminate();
  await_exit(node(4));
  const Request waiting = client().create_topic(node(5), kRecreated.topic, 1);
  cluster().run_for(kSecond);
  EXPECT_EQ(create(node(3), "unrelated"), kSuccess) << "the waiting request blocks no other";
  const Response created = client().await(waiting);
  EXPECT_EQ(created.outcome, kTimedOut);
  EXPECT_TRUE(created.message.starts_with("the topic was not created, because Raft group 1"))
      << created.message;

  const Request again = client().create_topic(node(5), kRecreated.topic, 1);
  node(4).boot();
  cluster().network().unblock_all();
  EXPECT_EQ(client().await(again).outcome, kSuccess);
  EXPECT_TRUE(view_of(node(5)).catalog().deleted_topics().empty());
  expect_undisturbed_clients();
}

TEST_F(OutdatedCatalog, a_cut_off_raft_group_pauses_retention) {
  start();
  const TopicPartition expiring = write_expiring_record("7000");
  cut_off_raft_group();
  EXPECT_EQ(set_retention("-1").outcome, kTimedOut);
  cluster().run_for(5 * kSecond);
  EXPECT_TRUE(has_first_record(expiring));
  cluster().network().unblock_all();
  EXPECT_EQ(set_retention("-1").outcome, kSuccess);
  cluster().run_for(3 * kSecond);
  EXPECT_TRUE(has_first_record(expiring));
}

TEST_F(OutdatedCatalog, without_a_controller_leaders_stay_and_retention_resumes_on_a_low_disk) {
  start();
  const TopicPartition expiring = write_expiring_record("7000");
  for (Host* const host : {&node(4), &node(5)}) host->crash(sim::CrashKind::power);
  cluster().run_for(12 * kSecond);
  expect_undisturbed_clients();
  EXPECT_TRUE(has_first_record(expiring));
  EXPECT_EQ(cleanup_paused(node(2)), 1);

  node(2).crash(sim::CrashKind::process);
  EXPECT_LE(await_successor(node(2)), kElection + 100 * kMillisecond + kProcessing);
  producer().await_acknowledgement();
  EXPECT_TRUE(has_first_record(expiring));
  node(&leader() == &node(1) ? 3 : 1)
      .files()
      .report_space({.total_bytes = 100 * kGiB, .free_bytes = 9 * kGiB});
  cluster().run_for(1500 * kMillisecond);
  EXPECT_FALSE(has_first_record(expiring));
  for (Host* const host : {&node(2), &node(4), &node(5)}) host->boot();
  await_move();
}

}  // namespace
}  // namespace esc::failover
