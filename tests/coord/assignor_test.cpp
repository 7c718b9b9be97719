// Tests the server-side partition assignors.
#include "../../src/coord/assignor.h"

#include <gtest/gtest.h>

#include <set>

#include "esc/base/prng.h"

namespace esc::coord::test {
namespace {

wire::Uuid topic(int id) {
  wire::Uuid uuid;
  uuid.bytes[0] = static_cast<std::byte>(id);
  return uuid;
}

std::vector<std::size_t> sizes(const std::vector<Assignee>& members) {
  std::vector<std::size_t> sizes;
  for (const Assignee& member : members) sizes.push_back(member.partitions.size());
  return sizes;
}

// Everything that somebody reads has one owner, who reads it.
void check_complete(const std::vector<Assignee>& members) {
  std::set<TopicPartition> wanted;
  for (const Assignee& member : members) {
    for (const TopicSize& size : *member.reads) {
      for (std::int32_t i = 0; i < size.partitions; ++i) wanted.insert({size.topic, i});
    }
  }
  std::set<TopicPartition> owned;
  for (const Assignee& member : members) {
    EXPECT_TRUE(std::ranges::is_sorted(member.partitions));
    for (const TopicPartition& each : member.partitions) {
      EXPECT_TRUE(owned.insert(each).second) << "two owners";
      EXPECT_TRUE(std::ranges::binary_search(*member.reads, each.topic, {}, &TopicSize::topic)) << "not read";
    }
  }
  EXPECT_EQ(owned, wanted);
}

TEST(Uniform, everybody_has_as_much_as_the_others) {
  const Reading reads = {{topic(1), 5}, {topic(2), 6}};
  std::vector<Assignee> members(3, {&reads, {}});
  assign("uniform", members);
  check_complete(members);
  EXPECT_EQ(sizes(members), (std::vector<std::size_t>{4, 4, 3}));
}

TEST(Uniform, only_what_has_to_changes_hands) {
  const Reading reads = {{topic(1), 12}};
  std::vector<Assignee> members(3, {&reads, {}});
  assign("uniform", members);
  const auto before = members;
  members.push_back({&reads, {}});
  assign("uniform", members);
  check_complete(members);
  EXPECT_EQ(sizes(members), (std::vector<std::size_t>{3, 3, 3, 3}));
  for (std::size_t i = 0; i < before.size(); ++i)
    EXPECT_TRUE(without(members[i].partitions, before[i].partitions).empty());
  const auto settled = members;
  assign("uniform", members);
  for (std::size_t i = 0; i < settled.size(); ++i) EXPECT_EQ(members[i].partitions, settled[i].partitions);
}

TEST(Range, partitions_of_the_same_number_have_the_same_owner) {
  const Reading reads = {{topic(1), 3}, {topic(2), 3}};
  std::vector<Assignee> members(2, {&reads, {}});
  assign("range", members);
  check_complete(members);
  EXPECT_EQ(members[0].partitions, (Partitions{{topic(1), 0}, {topic(1), 1}, {topic(2), 0}, {topic(2), 1}}));
}

TEST(Range, a_topic_with_fewer_partitions_than_readers_leaves_the_last_without) {
  const Reading reads = {{topic(1), 2}};
  std::vector<Assignee> members(3, {&reads, {}});
  assign("range", members);
  check_complete(members);
  EXPECT_EQ(sizes(members), (std::vector<std::size_t>{1, 1, 0}));
}

TEST(Assignors, are_complete_for_any_mix_of_subscriptions) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    std::vector<Reading> readings(1 + prng.below(4));
    std::vector<std::int32_t> partitions;
    for (int i = 0; i < 6; ++i) partitions.push_back(static_cast<std::int32_t>(prng.below(9)));
    for (Reading& reading : readings) {
      for (int i = 0; i < 6; ++i) {
        if (prng.chance(1, 2)) reading.push_back({topic(i), partitions[static_cast<std::size_t>(i)]});
      }
    }
    std::vector<Assignee> members;
    for (std::uint64_t i = 0; i < 1 + prng.below(7); ++i)
      members.push_back({&readings[prng.below(readings.size())], {}});
    const std::string_view assignor = prng.chance(1, 2) ? "range" : "uniform";
    assign(assignor, members);
    check_complete(members);
    const auto before = members;
    assign(assignor, members);
    for (std::size_t i = 0; i < before.size(); ++i) EXPECT_EQ(members[i].partitions, before[i].partitions);
    members[prng.below(members.size())].reads = &readings[prng.below(readings.size())];
    assign(assignor, members);
    check_complete(members);
    if (readings.size() > 1 || assignor == "range") continue;
    const auto loads = sizes(members);
    EXPECT_LE(*std::ranges::max_element(loads), *std::ranges::min_element(loads) + 1);
  }
}

}  // namespace
}  // namespace esc::coord::test
