// The search, and what it must and must not find. ESC_LONG=1 searches within wider bounds.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>
#include <string>
#include <unordered_set>
#include <vector>

#include "esc/base/prng.h"
#include "protocol.h"

namespace esc::transaction_model {
namespace {

constexpr std::array kGenerations = {Generation::tv1, Generation::tv2};
constexpr std::array kPlacements = {Placement::with_coordinator, Placement::elsewhere, Placement::changing};

constexpr Bounds kCareless{.transactions = 2, .keeps_epoch = true};

bool is_long() {
  return std::getenv("ESC_LONG") != nullptr;
}

std::size_t hash_of(const State& s) {
  const auto* const begin = reinterpret_cast<const char*>(&s);
  return std::hash<std::string_view>()({begin, reinterpret_cast<const char*>(s.net.end())});
}

// Kind says what the numbers are.
std::string describe(std::string_view what, Message m) {
  constexpr std::array kNames = {"init",    "init_ok", "renew",   "renew_ok",  "add",    "add_ok",
                                 "produce", "end_txn", "end_ok",  "end_wrong", "fenced", "join",
                                 "joined",  "over",    "txn_end", "confirm",   "group"};
  return fmt::format("  {}: {} {} {} {} {} {}\n", what, kNames[static_cast<u8>(m.kind)], m.a, m.b, m.c, m.d,
                     m.e);
}

struct Found {
  std::string_view wrong;
  std::string way;  // the shortest that leads there
  bool complete = false;
  std::size_t states = 0;
};

constexpr std::size_t kStatesMax = 1'000'000;

// Breadth first.
Found search(const Protocol& protocol, std::size_t states_max = kStatesMax, std::string_view tolerated = {}) {
  struct Step {
    std::size_t from = 0;
    std::string_view what;
    Message message;
  };
  std::vector<Step> steps(1);
  std::deque<State> open = {protocol.first_state()};
  std::unordered_set<std::size_t> seen = {hash_of(open.front())};
  Found found;
  for (std::size_t at = 0; !open.empty() && found.wrong.empty() && steps.size() < states_max; ++at) {
    protocol.successors(open.front(), [&](const State& next, std::string_view what, Message m) {
      if (!found.wrong.empty() || !seen.insert(hash_of(next)).second) return;
      steps.push_back({at, what, m});
      open.push_back(next);
      found.wrong = wrong(protocol, open.front(), next);
      if (found.wrong == tolerated) found.wrong = {};
    });
    open.pop_front();
  }
  found.complete = open.empty();
  found.states = steps.size();
  for (std::size_t at = steps.size() - 1; at != 0 && !found.wrong.empty(); at = steps[at].from)
    found.way.insert(0, describe(steps[at].what, steps[at].message));
  return found;
}

void expect_right(Placement placement, Bounds bounds) {
  for (const Generation generation : kGenerations) {
    const Found found = search(Protocol(generation, placement, bounds));
    EXPECT_EQ(found.wrong, "") << found.way;
    EXPECT_TRUE(found.complete);
    EXPECT_GT(found.states, 1000u);
  }
}

TEST(TransactionModel, a_zombie_does_no_harm_wherever_the_partitions_are) {
  for (const Placement placement : kPlacements) expect_right(placement, {});
}

TEST(TransactionModel, nor_does_a_deposed_leader) {
  expect_right(Placement::with_coordinator, {.faults = 1});
}

TEST(TransactionModel, nor_a_timeout) {
  expect_right(Placement::with_coordinator, {.timeouts = 1});
}

TEST(TransactionModel, nor_a_repeated_end) {
  expect_right(Placement::with_coordinator, {.repeats = 1});
}

TEST(TransactionModel, one_transaction_is_kept_apart_from_the_next) {
  expect_right(Placement::with_coordinator, {.transactions = 2});
}

TEST(TransactionModel, a_client_that_keeps_its_epoch_loses_no_commit) {
  const Found found = search(Protocol(Generation::tv1, Placement::with_coordinator, kCareless));
  EXPECT_EQ(found.wrong, "") << found.way;
  EXPECT_TRUE(found.complete);
}

TEST(TransactionModel, nothing_is_wrong_as_far_as_wider_bounds_are_searched) {
  for (const Bounds bounds :
       {Bounds{1, 1, 1, 1}, Bounds{2, 1, 0, 0}, Bounds{2, 0, 1, 0}, Bounds{2, 0, 0, 1}}) {
    for (const Generation generation : kGenerations) {
      for (const Placement placement : kPlacements) {
        const Found found = search(Protocol(generation, placement, bounds), is_long() ? 2'000'000 : 1000);
        EXPECT_EQ(found.wrong, "") << found.way;
      }
    }
  }
}

TEST(TransactionModel, nothing_is_wrong_on_walks_beyond_all_bounds) {
  for (std::uint64_t seed = 0; seed < (is_long() ? 20'000u : 1000u); ++seed) {
    Prng prng(seed);
    const Protocol protocol(kGenerations[seed % 2], kPlacements[seed % 3], {4, 4, 3, 3});
    State s = protocol.first_state();
    std::string way;
    for (int depth = 0; depth < 150; ++depth) {
      State chosen;
      std::pair<std::string_view, Message> step;
      std::uint64_t choices = 0;
      protocol.successors(s, [&](const State& next, std::string_view what, Message m) {
        if (same(next, s) || prng.below(++choices) != 0) return;
        chosen = next;
        step = {what, m};
      });
      if (choices == 0) break;
      way += describe(step.first, step.second);
      ASSERT_EQ(wrong(protocol, s, chosen), "") << "walk " << seed << ":\n" << way;
      s = chosen;
    }
  }
}

struct BugInjection {
  const char* name;
  Mistake mistake;
  Generation generation;
  Bounds bounds;  // the narrowest that show it
  std::string_view harm;
};

constexpr std::string_view kTorn = "half of a transaction is visible";
constexpr std::string_view kMisread = "a reader gets other records than the committed ones";
constexpr std::string_view kShared = "two producers own one epoch";
constexpr std::string_view kUnseen = "the next owner cannot see what was committed before";
constexpr Bounds kOne{};
constexpr Bounds kFault{.faults = 1};
constexpr Bounds kTwo{.transactions = 2};

#define PLANTED(mistake, generation, ...)                           \
  BugInjection {                                                    \
    #mistake, Mistake::mistake, Generation::generation, __VA_ARGS__ \
  }
constexpr std::array kPlanted = {
    PLANTED(join_not_awaited, tv2, kOne, kTorn),
    PLANTED(batch_ahead_of_marker, tv2, kTwo, kMisread),
    PLANTED(batch_ahead_of_end, tv2, kTwo, kMisread),
    PLANTED(answered_before_commit, tv2, {2, 1, 0, 0}, kShared),
    PLANTED(refused_before_commit, tv2, {1, 1, 0, 1}, "an EndTxn has two answers"),
    PLANTED(ends_not_resent, tv2, kFault, kTorn),
    PLANTED(old_epoch_accepted, tv2, kOne, "the groups never come to rest"),
    PLANTED(open_not_in_checkpoint, tv2, kFault, kTorn),
    PLANTED(stable_is_watermark, tv2, kOne, kMisread),
    PLANTED(over_instead_of_end, tv2, kOne, kTorn),
    PLANTED(confirmed_from_memory, tv2, kFault, kUnseen),
    PLANTED(over_from_old_leader, tv2, kFault, kTorn),
    PLANTED(old_owner_may_repeat, tv2, kTwo, kShared),
    PLANTED(init_before_done, tv2, kOne, kUnseen),
    PLANTED(aborted_in_one_group, tv2, kFault, kTorn),
    PLANTED(add_before_done, tv1, kTwo, kTorn),
    PLANTED(end_without_number, tv1, kTwo, kTorn),
    PLANTED(over_for_any_share, tv1, kTwo, kNeedlessAbort),
    PLANTED(over_of_other_term, tv1, {2, 1, 0, 0}, kTorn),
    PLANTED(over_after_joined, tv1, kCareless, "an acknowledged commit is not visible"),
    PLANTED(late_end_taken, tv1, {2, 0, 0, 1}, kTorn),
    PLANTED(connections_forgotten, tv1, {2, 1, 0, 1}, kTorn),
    PLANTED(epoch_kept_after_lost_batch, tv1, kTwo, "an aborted transaction is visible"),
};
#undef PLANTED

TEST(TransactionModel, each_mistake_does_its_harm) {
  for (const BugInjection& is_injected : kPlanted) {
    const Protocol protocol(is_injected.generation, Placement::with_coordinator, is_injected.bounds,
                            is_injected.mistake);
    // Many do the least harm on the way to their own.
    const Found found =
        search(protocol, kStatesMax, is_injected.harm == kNeedlessAbort ? "" : kNeedlessAbort);
    EXPECT_EQ(found.wrong, is_injected.harm) << is_injected.name << "\n" << found.way;
  }
}

}  // namespace
}  // namespace esc::transaction_model
