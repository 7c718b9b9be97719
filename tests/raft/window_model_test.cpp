// An exhaustive search of the flow control protocol (decision 0051) between a leader and a follower that the
// majority needs. The model uses the real Window::admits(). The follower is as lazy as the protocol allows:
// it frees memory only after it has reported `freeing` or has dropped an entry.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <map>
#include <utility>
#include <vector>

#include "esc/raft/messages.h"

namespace esc::raft::window_model {
namespace {

using Small = std::uint8_t;
constexpr Small kRing = 3;
constexpr Small kFrame = 2;  // a larger entry is stored on the heap, one at a time

enum class Flaw : Small {
  none,
  window_ignored,
  commit_not_sent,
  growth_not_reported,
  waits_for_old_terms,
  own_term_not_verified,
  never_exceeds
};
struct Rules {
  std::vector<Small> sizes;  // of the entries 1, 2, ...
  Small faults = 0;
  Flaw flaw = Flaw::none;
};

// From the leader: an entry (`index`), or a heartbeat if `index` is 0. From the follower: a reply.
struct Note {
  Small index = 0;
  Small value = 0;  // the commit index or the window
  bool freeing = false;
};
struct Wire {
  std::array<Note, 12> notes{};
  Small count = 0;
  void push(Note note) { notes.at(count++) = note; }
  Note pop() {
    const Note first = notes[0];
    for (Small i = 1; i < count; ++i) notes[i - 1] = notes[i];
    notes[--count] = {};
    return first;
  }
};

struct State {
  Small sent = 0;
  Note known{.value = kRing};  // the newest reply
  bool probing = false;
  Small commit = 0;
  Small commit_sent = 0;
  Small noop = 1;  // nothing commits before the follower has this entry

  Small received = 0;
  Small verified = 0;  // the follower knows that its log matches up to here
  Small applied = 0;
  Small freed = 0;
  bool freeing = false;
  bool dropped = false;

  Wire down;
  Wire up;
  Small faults = 0;
  bool operator<(const State& other) const { return std::memcmp(this, &other, sizeof other) < 0; }
};

class Search {
 public:
  explicit Search(Rules rules) : rules_(std::move(rules)), last_(static_cast<Small>(rules_.sizes.size())) {
    State first;
    send(first);
    visit(first);
    for (; current_ < states_.size(); ++current_) expand(*states_[current_]);
  }
  [[nodiscard]] bool drops() const {
    return std::ranges::any_of(states_, [](const State* s) { return s->dropped; });
  }
  // Returns true if some state cannot reach the commit of all entries without a further fault.
  [[nodiscard]] bool deadlocks() const {
    std::vector<bool> live(states_.size());
    std::vector<std::size_t> open;
    for (std::size_t id = 0; id < states_.size(); ++id)
      if (states_[id]->commit == last_) open.push_back(id);
    while (!open.empty()) {
      const std::size_t id = open.back();
      open.pop_back();
      if (live[id]) continue;
      live[id] = true;
      open.insert(open.end(), sources_[id].begin(), sources_[id].end());
    }
    return std::ranges::count(live, false) > 0;
  }

 private:
  [[nodiscard]] Small bytes(Small after, int through) const {
    Small sum = 0;
    for (Small i = after; i < through; ++i) sum += rules_.sizes[i];
    return sum;
  }
  [[nodiscard]] Note reply(const State& s) const {
    const auto room = static_cast<Small>(kRing - std::min(kRing, bytes(s.freed, s.received)));
    const bool will_commit =
        s.freed < s.applied || s.received >= s.noop || rules_.flaw == Flaw::waits_for_old_terms;
    return {s.verified, room, room < kFrame && will_commit};
  }
  void respond(State& s) const {
    s.up.push(reply(s));
    s.freeing = reply(s).freeing;
  }
  void send(State& s) const {
    const Window window{.bytes = s.known.value, .entries = 1, .freeing = s.known.freeing};
    while (!s.probing && s.sent < last_) {
      const bool alone = s.sent == s.known.index && rules_.flaw != Flaw::never_exceeds;
      if (!window.admits(bytes(s.known.index, s.sent + 1), 1, alone) && rules_.flaw != Flaw::window_ignored) {
        if (s.commit > s.commit_sent && rules_.flaw != Flaw::commit_not_sent) s.down.push({0, s.commit});
        s.commit_sent = s.commit;
        return;
      }
      s.down.push({++s.sent, s.commit});
      s.commit_sent = s.commit;
    }
  }
  static void probe(State& s) {
    s.probing = true;
    s.sent = s.known.index;
    s.down.push({++s.sent, s.commit});
  }
  void follower_receives(State& s, Note note) const {
    if (note.index > s.received + 1) return;
    if (s.received >= s.noop && rules_.flaw != Flaw::own_term_not_verified) s.verified = s.received;
    if (note.index > s.verified) {  // an entry needs memory even if the follower already has it
      const Small size = rules_.sizes[note.index - 1];
      const Small held = bytes(s.freed, s.received);
      const bool stuck = s.applied == s.freed && note.index <= s.noop;
      s.dropped = !stuck && held + (size > kFrame ? 0 : size) > kRing;
      if (!s.dropped) s.verified = note.index;
      s.received = std::max(s.received, s.verified);
    }
    s.applied = std::max(s.applied, std::min(note.value, s.verified));
    respond(s);
  }
  void leader_receives(State& s, Note note) const {
    if (note.index < s.known.index) return;
    s.known = note;
    if (note.index >= s.sent) s.probing = false;
    s.sent = std::max(s.sent, note.index);
    send(s);
  }

  void expand(const State& from) {
    if (from.commit == last_) return;
    const auto step = [&](bool enabled, const auto& change) {
      if (!enabled) return;
      State s = from;
      change(s);
      const std::size_t id = visit(s);
      sources_[id].push_back(current_);
    };
    step(from.down.count > 0, [&](State& s) { follower_receives(s, s.down.pop()); });
    step(from.up.count > 0, [&](State& s) { leader_receives(s, s.up.pop()); });
    step(from.known.index > from.commit && from.known.index >= from.noop, [&](State& s) {
      s.commit = s.known.index;
      send(s);
    });
    step(from.freed < from.applied && (from.freeing || from.dropped), [&](State& s) {
      ++s.freed;
      if (s.freeing && !reply(s).freeing && rules_.flaw != Flaw::growth_not_reported) respond(s);
    });
    // Only a fault may make progress depend on the heartbeat timer.
    step(from.faults > 0 && from.down.count + from.up.count == 0, [&](State& s) {
      if (s.sent > s.verified) return probe(s);
      s.down.push({0, s.commit});
    });
    if (from.faults < rules_.faults) inject_faults(from);
  }
  void inject_faults(const State& from) {
    const auto fault = [&](bool enabled, const auto& change) {
      if (!enabled) return;
      State s = from;
      ++s.faults;
      change(s);
      visit(s);
    };
    for (Wire State::* wire : {&State::down, &State::up}) {
      const bool any = (from.*wire).count > 0;
      fault(any, [&](State& s) { (s.*wire).pop(); });                     // lost
      fault(any, [&](State& s) { (s.*wire).push((s.*wire).notes[0]); });  // duplicated
      fault(any, [&](State& s) { (s.*wire).push((s.*wire).pop()); });     // overtaken
    }
    // After an election, the last entry is the new leader's no-op, and messages of the old term are ignored.
    fault(from.received < last_, [&](State& s) {
      s.noop = last_;
      s.down = s.up = {};
      probe(s);
    });
    // A follower that restarts keeps its entries, but knows only of the committed ones that they match.
    fault(from.known.index < last_, [&](State& s) {
      s.verified = s.applied;
      s.down = s.up = {};
      probe(s);
    });
  }
  std::size_t visit(const State& state) {
    const auto [found, fresh] = ids_.try_emplace(state, states_.size());
    if (fresh) {
      states_.push_back(&found->first);
      sources_.emplace_back();
    }
    return found->second;
  }

  Rules rules_;
  Small last_;
  std::map<State, std::size_t> ids_;
  std::vector<const State*> states_;
  std::vector<std::vector<std::size_t>> sources_;  // the predecessors of each state, except through faults
  std::size_t current_ = 0;
};

// Returns all logs of `length` entries that are small, fill a frame or exceed the ring.
std::vector<std::vector<Small>> all_logs(int length) {
  std::vector<std::vector<Small>> logs(1);
  for (int i = 0; i < length; ++i) {
    for (const std::vector<Small>& shorter : std::exchange(logs, {})) {
      for (const Small size : std::array<Small, 3>{1, kFrame, kRing + 1})
        logs.emplace_back(shorter).push_back(size);
    }
  }
  return logs;
}

TEST(WindowModel, without_faults_nothing_is_dropped_and_no_timer_is_needed) {
  for (const auto& sizes : all_logs(5)) {
    const Search search({.sizes = sizes});
    EXPECT_FALSE(search.drops()) << ::testing::PrintToString(sizes);
    EXPECT_FALSE(search.deadlocks()) << ::testing::PrintToString(sizes);
  }
}

TEST(WindowModel, no_two_faults_cause_a_deadlock) {
  for (const auto& sizes : all_logs(3))
    EXPECT_FALSE(Search({.sizes = sizes, .faults = 2}).deadlocks()) << ::testing::PrintToString(sizes);
}

TEST(WindowModel, each_rule_is_necessary) {
  EXPECT_TRUE(Search({{2, 2, 2}, 0, Flaw::window_ignored}).drops());
  EXPECT_TRUE(Search({{2, 2, 2}, 0, Flaw::commit_not_sent}).deadlocks());
  EXPECT_TRUE(Search({{2, 2, 2}, 0, Flaw::growth_not_reported}).deadlocks());
  EXPECT_TRUE(Search({{2, 2, 2}, 1, Flaw::waits_for_old_terms}).deadlocks());
  EXPECT_TRUE(Search({{2, 2, 2}, 1, Flaw::own_term_not_verified}).deadlocks());
  EXPECT_TRUE(Search({{1, kRing + 1}, 0, Flaw::never_exceeds}).deadlocks());
}

}  // namespace
}  // namespace esc::raft::window_model
