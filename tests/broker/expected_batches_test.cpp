// Explores every sequence of attempts with which a client can begin in a partition that does not know it.
#include "../../src/broker/produce/expected_batches.h"

#include <gtest/gtest.h>

namespace esc::broker::test {
namespace {

constexpr int kFirstBatches = 3;
constexpr int kAttemptsMax = 3;

// What happens to one batch of an attempt.
enum class Fate : std::uint8_t {
  reaches_log,
  fails_in_queue,       // for example, the node is not the leader yet
  fails_in_connection,  // for example, the topic is not known yet
};

// The rule that an exploration removes, to show that the rule is needed.
enum class Removed : std::uint8_t { nothing, connection_errors, errors_in_queue };

class Exploration {
 public:
  Exploration(std::int32_t first_sequence, Removed removed) : removed_(removed) {
    for (int i = 0; i < kFirstBatches; ++i) {
      std::vector<std::byte>& bytes = batches_.emplace_back(128);
      const std::int32_t sequence = first_sequence + i;
      wire::BatchBuilder builder(bytes, {.producer_id = 7, .producer_epoch = 0, .base_sequence = sequence});
      EXPECT_TRUE(builder.append(1, {}, {}));
      bytes.resize(builder.finish().size());
    }
    // The first attempt may begin anywhere, because its earlier batches went to another node.
    for (int batch = 0; batch < kFirstBatches; ++batch) send({}, batch);
  }

  std::uint64_t overtaken = 0;  // executions that store a later batch first
  std::uint64_t stuck = 0;      // states in which two attempts without errors store nothing
  std::uint64_t in_order = 0;

 private:
  struct State {
    ExpectedBatches expected{1};
    Nanos now = kSecond;
    Nanos unseen_at = 0;
    int attempts = 1;
  };

  bool admits(State& state, int batch) const {
    state.now += kMillisecond;
    return state.expected.admits(PartitionId(1),
                                 *wire::BatchView::parse(batches_[static_cast<std::size_t>(batch)]),
                                 state.unseen_at, state.now);
  }
  void send(const State& before, int batch) {
    for (const Fate fate : {Fate::reaches_log, Fate::fails_in_queue, Fate::fails_in_connection}) {
      State state = before;
      if (fate == Fate::reaches_log && admits(state, batch)) {
        ++(batch == 0 ? in_order : overtaken);
        continue;
      }
      if (fate == Fate::fails_in_queue && removed_ != Removed::errors_in_queue) (void)admits(state, batch);
      if (fate == Fate::fails_in_connection && removed_ != Removed::connection_errors)
        state.unseen_at = state.now += kMillisecond;
      if (batch + 1 < kFirstBatches) send(state, batch + 1);
      retry(state);
    }
  }
  void retry(State state) {
    State calm = state;
    if (!admits(calm, 0) && !admits(calm, 0)) ++stuck;
    if (++state.attempts > kAttemptsMax) return;
    for (const Nanos backoff : {kMillisecond, 6 * kSecond}) {
      state.now += backoff;
      send(state, 0);
    }
  }

  Removed removed_;
  std::vector<std::vector<std::byte>> batches_;
};

TEST(ExpectedBatches, no_batch_overtakes_the_first_and_a_retry_gets_through) {
  for (const std::int32_t first_sequence : {0, 40}) {
    const Exploration exploration(first_sequence, Removed::nothing);
    EXPECT_EQ(exploration.overtaken, 0U) << first_sequence;
    EXPECT_EQ(exploration.stuck, 0U) << first_sequence;
    EXPECT_GT(exploration.in_order, 1000U) << first_sequence;
  }
}

TEST(ExpectedBatches, both_kinds_of_errors_must_count) {
  EXPECT_GT(Exploration(40, Removed::connection_errors).overtaken, 0U);
  EXPECT_GT(Exploration(40, Removed::errors_in_queue).overtaken, 0U);
}

}  // namespace
}  // namespace esc::broker::test
