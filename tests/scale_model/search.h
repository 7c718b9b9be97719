// Explores every order of events in a model of one scale-out protocol.
//
// The models trust Raft: an entry is committed or absent. A message stays in the network, so it arrives
// never, late or twice. They omit abort markers, pending offsets, event ids, leader epochs, restored disk
// images, the removal of a dead voter, full disks, replication factors other than 3, racks and real time.
//
// A State consists of bytes without padding, and has these members:
//   void next(Steps<State>&) const   lists the possible steps
//   const char* violation() const    names the invariant that fails, or returns null
//   bool goal() const                must be reachable from every state without a further fault
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <vector>

namespace esc::scale_model {

using u8 = std::uint8_t;

inline constexpr std::string_view kStuck = "the goal cannot be reached";

// Converts a small number or a set of bits for a field of a State.
constexpr u8 small(int value) {
  return static_cast<u8>(value);
}

template <class State>
struct Step {
  State state;
  const char* text = "";  // a format string for `a` and `b`
  int a = 0;
  int b = 0;
  bool fault = false;
};

template <class State>
struct Steps {
  // These two add a step, and return a copy of the current state for the caller to change.
  State& add(const char* text, int a = 0, int b = 0) {
    return all.emplace_back(Step<State>{from, text, a, b}).state;
  }
  State& add_fault(const char* text, int a = 0) {
    return all.emplace_back(Step<State>{from, text, a, 0, true}).state;
  }

  State from;
  std::vector<Step<State>> all{};
};

// A breadth-first search, so the first path to a violation is the shortest.
template <class State>
class Search {
  static_assert(std::has_unique_object_representations_v<State>, "states are compared as bytes");

 public:
  explicit Search(const State& first) : visits_{{{first}, 0}}, numbers_{{hash_of(first), 0}} {
    for (; at_ < visits_.size(); ++at_) {
      if (const char* const violation = visits_[at_].step.state.violation()) {
        violation_ = violation;
        return;
      }
      expand();
    }
    find_dead_end();
  }

  [[nodiscard]] std::string_view violation() const { return violation_; }  // empty if there is none
  [[nodiscard]] std::size_t states() const { return visits_.size(); }
  // Returns the steps that lead to the violation.
  [[nodiscard]] std::string path() const {
    std::string lines;
    for (std::uint32_t at = at_; !violation_.empty() && at != 0; at = visits_[at].from) {
      const Step<State>& step = visits_[at].step;
      lines.insert(0, "  " + fmt::format(fmt::runtime(step.text), step.a, step.b) + "\n");
    }
    return lines;
  }

 private:
  struct Visit {
    Step<State> step;
    std::uint32_t from = 0;
  };

  // Two states with the same 64-bit hash count as equal.
  static std::size_t hash_of(const State& state) {
    return std::hash<std::string_view>()({reinterpret_cast<const char*>(&state), sizeof state});
  }

  void expand() {
    Steps<State> steps{visits_[at_].step.state};
    steps.from.next(steps);
    for (const Step<State>& step : steps.all) {
      const auto [found, is_new] =
          numbers_.try_emplace(hash_of(step.state), static_cast<std::uint32_t>(visits_.size()));
      if (is_new) visits_.push_back({step, at_});
      if (!step.fault && found->second != at_) edges_.emplace_back(at_, found->second);
    }
  }

  void find_dead_end() {
    std::vector<bool> reaches_goal;
    for (const Visit& visit : visits_) reaches_goal.push_back(visit.step.state.goal());
    for (bool changed = true; std::exchange(changed, false);) {
      for (auto edge = edges_.rbegin(); edge != edges_.rend(); ++edge) {
        if (reaches_goal[edge->second] && !reaches_goal[edge->first])
          reaches_goal[edge->first] = changed = true;
      }
    }
    for (at_ = 0; at_ < visits_.size() && reaches_goal[at_];) ++at_;
    if (at_ < visits_.size()) violation_ = kStuck;
  }

  std::vector<Visit> visits_;
  std::unordered_map<std::size_t, std::uint32_t> numbers_;      // from a hash to a position in `visits_`
  std::vector<std::pair<std::uint32_t, std::uint32_t>> edges_;  // the steps that are not faults
  std::uint32_t at_ = 0;
  std::string_view violation_;
};

// The number of states shows whether a change to the model has cut off a part of the search.
template <class State>
void expect_no_violation(const State& first, std::size_t states) {
  const Search<State> search(first);
  EXPECT_EQ(search.violation(), "") << search.path();
  EXPECT_EQ(search.states(), states);
}

template <class State>
void expect_violations(std::initializer_list<std::pair<typename State::Bug, std::string_view>> expected) {
  for (const auto& [bug, violation] : expected) {
    const Search<State> search(State{.bug = bug});
    EXPECT_EQ(search.violation(), violation) << "bug " << static_cast<int>(bug) << "\n" << search.path();
  }
}

}  // namespace esc::scale_model
