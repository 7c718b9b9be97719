// The rule by which a revoked right ends, as a program that tries every order of events.
//
// One change takes a right away. It is committed, and answered when no node can serve by the old rules any
// more. A node serves while it has a lease: from the leader of group 0, who told it up to where the catalog
// has to be known. What is sent may arrive late or never, leaders change, nodes start again and know less,
// and a clock may lose a tick during a lease. Nobody has to do anything: so who is cut off or stands still is
// among the cases. Times are ages in ticks, which end at the point from which on they do not matter. That
// makes the number of states finite, and all are seen.
//
// include/esc/controller/catalog_lease.h is the same rule for real.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

namespace esc::broker {
namespace {

using u8 = std::uint8_t;
constexpr u8 small(int value) {
  return static_cast<u8>(value);
}

enum class Mistake : u8 {
  none,
  lease_from_response,  // it counts from when the answer arrives
  lease_unapplied,      // it counts before the node has what the answer tells of
  lease_outlives_node,  // a start goes on with the lease of the process before
  answered_early,       // the change is answered when it is committed
  same_clocks,          // the change is answered as if no clock ever lost a tick
  new_leader_forgets,   // a new leader knows of no leases, and waits for none
};

struct Bounds {
  u8 nodes = 1;
  u8 lease = 3;  // ticks by the node's clock
  Mistake mistake = Mistake::none;
  [[nodiscard]] u8 over() const { return small(lease + 1); }  // by any other clock
};

constexpr u8 kNone = 255;
constexpr std::size_t kNodesMax = 2;

struct Node {
  u8 knows = 0;       // the change is applied here
  u8 told = 0;        // the leader has heard so
  u8 lease = 0;       // what is left, by the node's clock
  u8 asked = kNone;   // age of the open question, by the node's clock
  u8 newest = kNone;  // the answer to it: 1 with the change, 0 without; none yet
  u8 heard = 0;       // since the leader got a question
  u8 steady = 0;      // since the clock lost a tick
};

struct State {
  u8 committed = 0;
  u8 since = 0;  // that, as far as the present leader knows
  u8 answered = 0;
  u8 leads = 0;  // since the present leader does
  std::array<Node, kNodesMax> nodes{};
  [[nodiscard]] std::string_view bytes() const { return {reinterpret_cast<const char*>(this), sizeof *this}; }
  bool operator==(const State& other) const { return bytes() == other.bytes(); }
};
static_assert(alignof(State) == 1, "it is compared as bytes");

struct HashState {
  std::size_t operator()(const State& state) const { return std::hash<std::string_view>{}(state.bytes()); }
};

class Search {
 public:
  explicit Search(const Bounds& bounds) : bounds_(bounds) {
    State first;
    first.since = first.leads = bounds.over();
    for (Node& node : first.nodes) node.heard = node.steady = bounds.over();
    reach(first, 0, "");
    for (std::size_t at = 0; at < states_.size() && failure_.empty(); ++at) try_all(at);
  }

  // The shortest way to a node that serves by the old rules after the answer; empty: there is none.
  [[nodiscard]] const std::string& failure() const { return failure_; }
  [[nodiscard]] std::size_t states() const { return states_.size(); }
  [[nodiscard]] bool reaches(const std::function<bool(const State&)>& wanted) const {
    return std::ranges::any_of(states_, [&](const Seen& seen) { return wanted(seen.state); });
  }

 private:
  struct Seen {
    State state;
    std::size_t before = 0;
    std::string_view event;
  };

  void reach(State state, std::size_t before, std::string_view event) {
    forget_what_is_over(state);
    if (!known_.insert(state).second) return;
    states_.push_back({state, before, event});
    const bool wrong = std::ranges::any_of(state.nodes, [&](const Node& node) {
      return state.answered == 1 && node.lease > 0 && node.knows == 0;
    });
    if (wrong && failure_.empty()) failure_ = notify(states_.size() - 1);
  }

  // States that differ only in that are one.
  void forget_what_is_over(State& state) const {
    if (state.answered == 1) state.since = state.leads = 0;
    for (Node& node : state.nodes) {
      if (state.answered == 1) node.told = node.heard = 0;
      const bool late = node.asked != kNone && node.asked >= bounds_.lease;
      if (late && bounds_.mistake != Mistake::lease_from_response) node.asked = node.newest = kNone;
    }
  }

  [[nodiscard]] std::string notify(std::size_t at) const {
    std::string way;
    for (; at != 0; at = states_[at].before) way = std::string(states_[at].event) + "\n" + way;
    return way;
  }

  void try_all(std::size_t at) {
    const State from = states_[at].state;
    const auto go = [&](std::string_view event, auto&& change) {
      State to = from;
      change(to);
      reach(to, at, event);
    };
    for (unsigned slow = 0; slow < 1U << bounds_.nodes; ++slow) pass_time(from, at, slow);
    if (from.committed == 0)
      go("the change is committed", [](State& to) {
        to.committed = 1;
        to.since = 0;
      });
    if (may_answer(from)) go("the change is answered", [](State& to) { to.answered = 1; });
    go("another node leads", [this](State& to) { elect(to); });
    for (std::size_t i = 0; i < bounds_.nodes; ++i) try_node(from, at, i);
  }

  // `slow`: the nodes whose clocks lose this tick, as bits.
  void pass_time(const State& from, std::size_t at, unsigned slow) {
    State to = from;
    const u8 end = bounds_.over();
    const auto grow = [end](u8& age) { age = std::min(small(age + 1), end); };
    grow(to.since);
    grow(to.leads);
    for (std::size_t i = 0; i < bounds_.nodes; ++i) {
      Node& node = to.nodes[i];
      grow(node.heard);
      if ((slow >> i & 1) != 0) {
        if (node.steady < end) return;  // clocks are not that bad
        node.steady = 0;
        continue;
      }
      grow(node.steady);
      if (node.lease > 0) --node.lease;
      if (node.asked != kNone) grow(node.asked);
    }
    reach(to, at, slow == 0 ? "time passes" : "time passes, and a clock loses a tick");
  }

  [[nodiscard]] bool may_answer(const State& state) const {
    if (state.committed == 0 || state.answered == 1) return false;
    if (bounds_.mistake == Mistake::answered_early) return true;
    const u8 end = bounds_.mistake == Mistake::same_clocks ? bounds_.lease : bounds_.over();
    return std::all_of(state.nodes.begin(), state.nodes.begin() + bounds_.nodes, [&](const Node& node) {
      const u8 leads = bounds_.mistake == Mistake::new_leader_forgets ? end : state.leads;
      return node.told == 1 || std::max(std::min(node.heard, leads), state.since) >= end;
    });
  }

  // The new leader has all committed entries and no lease requests yet. The client retries its change.
  void elect(State& to) const {
    to.leads = 0;
    if (to.committed == 1) to.since = 0;
    for (Node& node : to.nodes) {
      node.heard = bounds_.over();
      node.told = 0;
    }
  }

  void try_node(const State& from, std::size_t at, std::size_t i) {
    const auto go = [&](std::string_view event, auto&& change) {
      State to = from;
      change(to.nodes[i]);
      reach(to, at, event);
    };
    const Node& node = from.nodes[i];
    go("a node asks for a lease", [](Node& to) {
      to.asked = 0;
      to.newest = kNone;
    });
    if (node.asked != kNone && node.newest == kNone)
      go("the leader hears the question", [&](Node& to) {
        to.newest = from.committed;
        to.heard = 0;
      });
    const bool applied = node.newest <= node.knows || bounds_.mistake == Mistake::lease_unapplied;
    if (node.newest != kNone && applied) {
      go("the node gets its lease", [this](Node& to) {
        const int age =
            bounds_.mistake == Mistake::lease_from_response ? 0 : std::min(to.asked, bounds_.lease);
        to.lease = std::max(to.lease, small(bounds_.lease - age));
        to.asked = to.newest = kNone;
      });
    }
    if (from.committed == 1) go("the node applies the change", [](Node& to) { to.knows = 1; });
    if (node.knows == 1) go("the leader hears that a node knows it", [](Node& to) { to.told = 1; });
    go("a node starts again, and knows less", [this](Node& to) {
      to.knows = 0;
      to.asked = to.newest = kNone;
      if (bounds_.mistake != Mistake::lease_outlives_node) to.lease = 0;
    });
  }

  const Bounds bounds_;
  std::vector<Seen> states_;
  std::unordered_set<State, HashState> known_;
  std::string failure_;
};

TEST(RevocationModel, nobody_is_served_by_the_old_rules_once_the_change_is_answered) {
  for (const Bounds& bounds : {Bounds{.nodes = 1, .lease = 4}, Bounds{.nodes = 2, .lease = 1}}) {
    const Search search(bounds);
    EXPECT_EQ(search.failure(), "");
    EXPECT_GT(search.states(), 1'000u);
  }
}

TEST(RevocationModel, a_node_that_is_cut_off_does_not_keep_the_answer_for_ever) {
  const Search search({.nodes = 2, .lease = 1});
  EXPECT_TRUE(search.reaches([](const State& state) {
    return state.answered == 1 && state.nodes[0].knows == 0 && state.nodes[1].knows == 1;
  }));
}

TEST(RevocationModel, each_mistake_is_found) {
  for (const Mistake mistake :
       {Mistake::lease_from_response, Mistake::lease_unapplied, Mistake::lease_outlives_node,
        Mistake::answered_early, Mistake::same_clocks, Mistake::new_leader_forgets}) {
    const Search search({.nodes = 1, .lease = 3, .mistake = mistake});
    EXPECT_NE(search.failure(), "") << "mistake " << static_cast<int>(mistake);
  }
}

}  // namespace
}  // namespace esc::broker
