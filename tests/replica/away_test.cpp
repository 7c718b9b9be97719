// A member comes back after longer than deleted keys are remembered (delete.retention.ms), and a leader feeds
// it that has itself learned the compacted partition from others.
#include <optional>

#include "../store/keyed.h"
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

using store::testing::KeyedRecord;

class Away : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const auto& node : world.nodes) node->options.retention_interval = 50 * kMillisecond;
    world.boot_all();
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
    ASSERT_NO_FATAL_FAILURE(create_partition(world, 4 * kKiB));
    put("anchor", "a");
    put("victim", "alive");
    ASSERT_TRUE(world.run_until(
        [&] { return world.node(5).group->commit_index() == world.leader()->group->commit_index(); }));
    world.run_for(2 * kSecond);
    world.node(5).crash();
  }
  void compact() {
    for (const auto& node : world.nodes)
      if (node->running() && node->group->find(kLogged) != nullptr)
        node->group->find(kLogged)->set_compaction(rules);
  }
  void put(const std::string& key, std::optional<std::string> value) {
    std::vector<KeyedRecord> records{
        {.key = key, .value = std::move(value), .timestamp = 1'000'000 + ++serial}};
    const auto batch = store::testing::make_keyed_batch(Offset(0), records, wire::Codec::none, -1);
    ClusterNode* leader = nullptr;
    std::expected<Appended, Errc> appended = std::unexpected(Errc::busy);
    ASSERT_TRUE(world.run_until([&] {
      leader = world.leader();
      if (leader != nullptr)
        appended = leader->group->append_batch(*leader->group->find(kLogged), batch.bytes);
      return appended.has_value();
    }));
    ASSERT_TRUE(world.run_until([&] { return leader->group->commit_index() >= appended->index; }));
  }
  // What a reader of the whole partition takes for the key's value.
  std::string value_at(ClusterNode& node, const std::string& key) {
    store::PartitionLog& log = node.group->find(kLogged)->log();
    std::string value = "nothing";
    std::vector<std::byte> buffer(64 * kKiB);
    for (Offset from = log.log_start_offset(); from < log.next_offset();) {
      store::ReadOp op;
      std::optional<Errc> outcome;
      op.offset = from;
      op.buffer = buffer;
      op.context = &outcome;
      op.done = [](store::ReadOp& done, Errc code) {
        *static_cast<std::optional<Errc>*>(done.context) = code;
      };
      log.read(op);
      EXPECT_TRUE(world.run_until([&] { return outcome.has_value(); }));
      if (outcome != Errc::ok || op.bytes.empty()) return "unreadable";
      for (const auto& record : store::testing::records_of(op.bytes))
        if (record.key == key) value = record.value.value_or("deleted");
      wire::BatchIterator iterator(op.bytes);
      while (const auto batch = iterator.next()) from = Offset(batch->next_offset());
    }
    return value;
  }
  // Deletes the key and waits until its tombstone is gone on nodes 1 to 3. Node 4 then resynchronizes the
  // partition and becomes the leader.
  void forget_the_victim() {
    put("victim", std::nullopt);
    const auto gone = [&] {
      return std::ranges::all_of(std::array{1u, 2u, 3u},
                                 [&](auto id) { return value_at(world.node(id), "victim") == "nothing"; });
    };
    for (int i = 0; i < 600 && (i < 400 || !gone()); ++i) {
      ASSERT_NO_FATAL_FAILURE(put("filler" + std::to_string(i % 40), std::string(500, 'f')));
      if (i % 50 == 0) world.run_for(kSecond);
    }
    ASSERT_TRUE(gone());
    world.node(4).options.retention_interval = 30 * kSecond;  // it compacts nothing itself for a while
    world.replace_disk(4);
    world.boot(4);
    ASSERT_TRUE(world.run_until(
        [&] {
          compact();
          ClusterNode* const leader = world.leader();
          return leader != nullptr && leader->members().is_voter(NodeId(4)) &&
                 leader->members().incarnation_of(NodeId(4)) == world.node(4).group->incarnation() &&
                 leader->group->core().configurations().current_index() <= leader->group->commit_index();
        },
        20 * kSecond));
    EXPECT_GT(world.node(4).group->find(kLogged)->log().compacted_until(), Offset(0));
    for (int i = 0; i < 40 && world.wait_for_leader() != &world.node(4); ++i) {
      const std::uint32_t old = world.leader()->number;
      world.node(old).crash();
      ASSERT_NE(world.wait_for_leader(), nullptr);
      world.boot(old);
      compact();
      world.run_for(200 * kMillisecond);
    }
    ASSERT_TRUE(world.node(4).leading());
    world.run_for(300 * kMillisecond);
  }
  void return_and_catch_up() {
    world.boot(5);
    compact();
    ASSERT_TRUE(world.run_until(
        [&] {
          ClusterNode* const leader = world.leader();
          return leader != nullptr && world.node(5).group->commit_index() == leader->group->commit_index() &&
                 world.node(5).group->find(kLogged)->log().next_offset() ==
                     leader->group->find(kLogged)->high_watermark();
        },
        60 * kSecond));
    EXPECT_EQ(value_at(world.node(4), "victim"), "nothing");
    EXPECT_EQ(value_at(world.node(5), "victim"), "nothing") << "a deleted key is back";
    EXPECT_EQ(value_at(world.node(5), "anchor"), "a");
  }

  ClusterWorld world{5, 3};
  store::CompactionRules rules{.delete_retention_ms = 100, .dirty_permille = 0};
  std::int64_t serial = 0;
};

TEST_F(Away, no_deleted_key_comes_back) {
  compact();
  put("marker", "x");  // a batch begins where node 5 has ended
  ASSERT_NO_FATAL_FAILURE(forget_the_victim());
  return_and_catch_up();
}

TEST_F(Away, whoever_ends_where_no_batch_begins_any_more_catches_up) {
  compact();
  ASSERT_NO_FATAL_FAILURE(forget_the_victim());
  return_and_catch_up();
}

}  // namespace
}  // namespace esc::replica::test
