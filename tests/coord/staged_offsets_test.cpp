// Offsets in transactions count when these commit, and never replace newer ones.
#include "state_values.h"
#include "world.h"

namespace esc::coord::test {
namespace {

class StagedOffsets : public ::testing::Test {
 protected:
  void commit(std::int64_t offset, std::optional<std::int64_t> producer = {}) {
    std::vector<std::byte> command;
    encode_commit("g", {{.topic = "t", .partition = 0, .offset = offset, .metadata = "m"}}, command,
                  producer);
    ASSERT_TRUE(state.apply(++index, 1, command));
  }
  void end(std::int64_t producer, bool committed) { state.end_transaction(++index, 1, producer, committed); }
  std::int64_t offset() const {
    return state.find("g") == nullptr ? -1 : state.find("g")->topics.at("t").partitions.at(0).offset;
  }

  State state;
  Index index{0};
};

TEST_F(StagedOffsets, count_at_the_commit_also_after_a_checkpoint) {
  commit(5, 7);
  const std::vector<std::byte> saved = saved_state(state);
  const std::uint64_t bytes = state.bytes();
  ASSERT_TRUE(state.load(saved).has_value());
  EXPECT_EQ(state.bytes(), bytes);
  state.end_transaction(index, 1, 7, false);  // replayed
  EXPECT_TRUE(state.is_staged("g", "t", 0) && !state.is_staged("g", "t", 1));
  EXPECT_EQ(offset(), -1);
  end(7, true);
  EXPECT_EQ(offset(), 5);
  EXPECT_FALSE(state.is_staged("g", "t", 0));
}

TEST_F(StagedOffsets, leave_nothing_at_an_abort) {
  commit(5, 7);
  commit(6, 7);
  end(7, false);
  EXPECT_EQ(offset(), -1);
  EXPECT_EQ(state.bytes(), 0U);
}

TEST_F(StagedOffsets, give_way_to_what_came_later) {
  commit(5, 7);
  commit(9);
  end(7, true);
  EXPECT_EQ(offset(), 9);
  commit(10, 7);
  commit(11, 8);
  commit(12, 9);
  end(8, true);
  end(7, true);
  EXPECT_EQ(offset(), 11);
  end(9, true);
  EXPECT_EQ(offset(), 12);
}

}  // namespace
}  // namespace esc::coord::test
