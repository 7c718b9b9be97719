// Members of both protocols that do what clients do, at random, against a coordinator whose commits lag,
// whose leader changes and loses what was not committed, and whose topics change. After every step: nobody
// has a partition that another member has in the same epoch, nor one that somebody else has not given up. At
// the end everything is assigned, and the state is what the log says.
#include <set>

#include "classic_client.h"
#include "esc/base/prng.h"

namespace esc::coord::test {
namespace {

struct RandomConsumer : Consumer {
  Token asked = 0;
  Partitions shall;  // the received assignment; `owned` follows after the other partitions are revoked
  bool lives = true;
};

struct RandomConsumerGroup {
  explicit RandomConsumerGroup(std::uint64_t seed) : prng(seed) {
    world.held = true;
    clients.resize(5);
    for (std::size_t i = 0; i < clients.size(); ++i) begin(clients[i], i == 4 ? "static" : "");
  }

  void begin(RandomConsumer& client, const std::string& instance) {
    client = {};
    client.id = "m" + std::to_string(++names);
    if (!instance.empty()) client.instance = instance;
    if (prng.chance(1, 4)) client.topics = {"orders", "payments"};
    if (prng.chance(1, 5)) client.assignor = "range";
  }

  // One step of the client: an answer taken in, partitions given up, or the next heartbeat.
  void act(RandomConsumer& client) {
    if (client.asked != 0) {
      if (!world.answered(client.asked)) return;
      const Response& answer = world.answer(std::exchange(client.asked, 0));
      if (answer.code == ErrorCode::unknown_member_id || answer.code == ErrorCode::fenced_member_epoch ||
          answer.code == ErrorCode::fenced_instance_id)
        return begin(client, client.instance.value_or(""));
      if (answer.code != ErrorCode::none) {
        client.news = true;  // what it has said may be lost
        return;
      }
      client.epoch = answer.generation;
      if (answer.partitions) client.shall = *answer.partitions;
      const Partitions lost = without(client.owned, client.shall);
      if (!lost.empty() && prng.chance(1, 2)) return;  // gives them up later
      return own(client);
    }
    if (client.owned != client.shall) return own(client);
    client.asked = world.send(client);
    client.news = false;
  }

  void own(RandomConsumer& client) {
    client.owned = client.shall;
    client.news = true;
    for (const TopicPartition& each : client.owned) {
      const std::string name = client.instance.value_or(client.id);
      const auto [owner, first] = owners.try_emplace({client.epoch, each}, name);
      ASSERT_EQ(owner->second, name) << "epoch " << client.epoch;
      for (const RandomConsumer& other : clients) {
        if (&other == &client || !is_member(other)) continue;
        ASSERT_FALSE(std::ranges::binary_search(other.owned, each))
            << client.id << " has " << each.index << " that " << other.id << " has not given up";
      }
    }
  }
  // A client may not know yet that the coordinator has removed it.
  [[nodiscard]] bool is_member(const RandomConsumer& client) const {
    const StoredGroup* stored = world.coordinator.state().find("g");
    return stored != nullptr && stored->consumers.contains(client.id);
  }

  void step() {
    RandomConsumer& client = clients[prng.below(clients.size())];
    switch (prng.below(16)) {
      case 0: world.pass(prng.between(0, 3000) * kMillisecond); break;
      case 1:
        if (prng.chance(1, 8)) world.fail_over();
        break;
      case 2:
        if (prng.chance(1, 10)) begin(client, client.instance.value_or(""));  // its process is gone
        break;
      case 3:
        if (prng.chance(1, 10)) world.topics.set("payments", static_cast<std::int32_t>(prng.between(1, 5)));
        break;
      case 4:
        if (client.asked != 0 || client.epoch <= 0 || client.owned != client.shall) break;
        (void)world.leave_for(client, client.instance ? -2 : -1);
        begin(client, client.instance.value_or(""));
        break;
      case 5:
      case 6:
      case 7: commit(prng.below(world.log.size() - world.committed + 1)); break;
      default: act(client);
    }
  }
  void commit(std::size_t entries) {
    for (; entries > 0; --entries) world.commit_one();
    world.collect();
  }

  void end() {
    world.held = false;
    for (int round = 0; round < 200 && !testing::Test::HasFatalFailure(); ++round) {
      world.pass(kSecond);
      world.commit_all();
      for (RandomConsumer& client : clients) act(client);
    }
    std::set<TopicPartition> owned;
    for (const RandomConsumer& client : clients) owned.insert(client.owned.begin(), client.owned.end());
    std::size_t wanted = 4;
    const bool payments =
        std::ranges::any_of(clients, [](const RandomConsumer& each) { return each.topics.size() > 1; });
    if (payments && world.topics.topics.contains("payments"))
      wanted += static_cast<std::size_t>(world.topics.topics["payments"].partitions);
    EXPECT_EQ(owned.size(), wanted) << "not everything is assigned";
    EXPECT_EQ(world.phase("g"), Phase::stable);
    EXPECT_EQ(saved_state(world.coordinator), saved_state(world.replay()))
        << "the state is not what the log says";
  }

  Prng prng;
  MixedWorld world;
  std::vector<RandomConsumer> clients;
  std::map<std::pair<std::int32_t, TopicPartition>, std::string> owners;
  int names = 0;
};

TEST(RandomConsumers, never_share_a_partition_and_end_with_all_of_them) {
  std::size_t assigned = 0;
  for (std::uint64_t seed = 1; seed <= 200 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomConsumerGroup random(seed);
    for (int i = 0; i < 1'500 && !testing::Test::HasFatalFailure(); ++i) random.step();
    random.end();
    assigned += random.owners.size();
  }
  EXPECT_GT(assigned, 5'000U) << "the test does not get anywhere";
}

}  // namespace
}  // namespace esc::coord::test
