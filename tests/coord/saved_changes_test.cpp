// Every command tells the saver which consumer group it changes, so state records rebuild the state exactly.
#include <gtest/gtest.h>

#include "esc/base/prng.h"
#include "esc/coord/state.h"
#include "state_values.h"

namespace esc::coord {
namespace {

void apply_random_command(State& state, Prng& prng) {
  const Index index = state.applied().next();
  const auto now_ms = static_cast<WallMs>(1'700'000'000'000 + index.value());
  const std::string group = "group-" + std::to_string(prng.below(40));
  const auto partition = static_cast<std::int32_t>(prng.below(3));
  const auto producer = static_cast<std::int64_t>(prng.below(3));
  const std::vector<OffsetToCommit> offsets{
      {.topic = "orders", .topic_id = {}, .partition = partition, .offset = now_ms, .metadata = {}}};
  ConsumerMember member;
  member.id = "member";
  member.protocols = {{"range", {}}};
  std::vector<std::byte> command;
  switch (prng.below(9)) {
    case 0: encode_members({group, 1, "consumer", "range", member.id, {&member}}, command); break;
    case 1: encode_members({group, 2, "consumer", "", "", {}}, command); break;
    case 2: encode_consumers({group, 3, 1, {&member}, {}}, command); break;
    case 3: encode_forget(group, {{"orders", partition}}, command); break;
    case 4: encode_remove(group, command); break;
    case 5: encode_expire(now_ms - 100, command); break;
    case 6: encode_commit(group, offsets, command, producer); break;
    case 7: return state.end_transaction(index, now_ms, producer, prng.chance(2, 3));
    default: encode_commit(group, offsets, command); break;
  }
  ASSERT_TRUE(state.apply(index, now_ms, command)) << describe_command(command);
}

TEST(SavedChanges, rebuild_the_consumer_groups_as_they_were_when_the_checkpoint_began) {
  Prng prng(1);
  State state;
  StateRecords records;
  for (int round = 0; round < 200; ++round) {
    for (std::uint64_t i = prng.below(20); i > 0; --i) apply_random_command(state, prng);
    const bool everything = round % 20 == 0;
    if (everything) records.bytes().clear();
    const std::vector<std::byte> expected = saved_state(State(state));
    state.begin_saving(records, everything);
    do {
      apply_random_command(state, prng);
      records.set_budget(400);
    } while (!state.save_some());
    State loaded;
    ASSERT_TRUE(loaded.load(newest_values(records.bytes())).has_value()) << "round " << round;
    const std::vector<std::byte> rebuilt = saved_state(loaded);
    ASSERT_EQ(rebuilt, expected) << "round " << round;
  }
}

}  // namespace
}  // namespace esc::coord
