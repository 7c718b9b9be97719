// Tests a leader change while the followers assemble an AppendEntries message in their rings.
#include "cluster_world.h"
#include "esc/base/crc32c.h"
#include "esc/replica/frame_ring.h"

namespace esc::replica::test {
namespace {

class RingAssembly : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  static constexpr std::size_t kSendBytes = 2 * kKiB;  // per round trip
  static constexpr std::size_t kRecordBytes = 28 * kKiB;

  void SetUp() override {
    for (const auto& node : world_.nodes) std::fill_n(node->memory, kRingBytes, std::byte{0});
    world_.boot_all();
    ASSERT_TRUE(world_.run_until([&] { return world_.whole(); }));
    ASSERT_NO_FATAL_FAILURE(create_partition(world_, kMiB));
    world_.run_for(kSecond);
  }
  [[nodiscard]] static bool ring_has_value(const ClusterNode& node, std::size_t bytes) {
    const ByteView ring(node.memory, kRingBytes);
    return std::search_n(ring.begin(), ring.end(), bytes, kValueByte) != ring.end();
  }
  [[nodiscard]] static std::uint32_t crc_of(const ClusterNode& node, Index index) {
    const FrameRing::Slice entry = node.group->ring().slice(index, index);
    return crc32c({entry.data, entry.bytes});
  }

  ClusterWorld world_{3, GetParam(), {.send_buffer_bytes = kSendBytes}};
};

INSTANTIATE_TEST_SUITE_P(Seeds, RingAssembly, ::testing::Values(1, 2, 3));

// One follower becomes the leader and the other follows it. Both append where the old message began.
TEST_P(RingAssembly, the_rest_of_the_old_leaders_message_does_not_overwrite_newer_entries) {
  ClusterNode& old = *world_.leader();
  ClusterNode& second = world_.node(old.number % 3 + 1);
  ClusterNode& third = world_.node(second.number % 3 + 1);
  ASSERT_TRUE(append_record(old, kRecordBytes));
  ASSERT_TRUE(world_.run_until(
      [&] { return ring_has_value(second, kSendBytes) && ring_has_value(third, kSendBytes); }));
  ASSERT_FALSE(ring_has_value(second, kRecordBytes / 2) || ring_has_value(third, kRecordBytes / 2));
  world_.cut_off(old);
  ASSERT_TRUE(world_.run_until([&] { return second.leading() || third.leading(); }));

  ClusterNode& leader = second.leading() ? second : third;
  constexpr std::int64_t kNewRecords = 40;
  std::vector<std::pair<Index, std::uint32_t>> crcs;
  for (std::int64_t i = 0; i < kNewRecords; ++i) {
    const auto appended = append_record(leader, 500);
    ASSERT_TRUE(appended);
    crcs.emplace_back(appended->index, 0);
  }
  ASSERT_TRUE(world_.run_until([&] { return leader.group->commit_index() >= crcs.back().first; }));
  for (auto& [index, crc] : crcs) crc = crc_of(leader, index);

  // A link would close if the first part of the message had been lost, because its CRC would be wrong.
  world_.network.unblock_all();
  const auto link_closed = [&] {
    return !second.group->linked(old.options.node) || !third.group->linked(old.options.node);
  };
  EXPECT_FALSE(world_.run_until(link_closed, 2 * kSecond));
  for (const auto& node : world_.nodes) {
    EXPECT_EQ(node->failure + node->damage, "");
    ASSERT_EQ(node->group->find(kLogged)->high_watermark(), Offset(kNewRecords));
    for (const auto& [index, crc] : crcs) ASSERT_EQ(crc_of(*node, index), crc) << "node " << node->number;
  }
}

}  // namespace
}  // namespace esc::replica::test
