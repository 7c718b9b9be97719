// Bugs planted on purpose: each is a fault of one module, switched on through that module's options, to show
// that the checkers would find it. README.md says more.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "esc/shard/shard.h"
#include "scenario.h"

namespace esc::escsim {

// What an operator can do wrong with a forced start: the checkers must see what comes of it.
enum class Mistake : std::uint8_t {
  none,
  wrong_survivor,  // goes on with a node that lacks something committed
  at_every_start,  // leaves --force-sole-voter in the command line, as if that were possible
};

struct InjectedBug {
  std::string_view name;
  std::string_view what;
  std::uint32_t seeds = 0;  // found within so many seeds, counted from seed 1; 0: 300 seeds did not find it
  void (*apply)(shard::ShardOptions& options) = nullptr;
  // What must be found: a violation that the model has seen, or, when this is not empty, a failure with this
  // in its reason.
  std::string_view sign{};
  std::uint32_t nodes = 0;  // of every cluster; 0: the seed decides
  Mistake mistake = Mistake::none;
  Age age = Age::direct;  // of the seeds that find it
  // What seeds rarely have and the bug needs to do harm; they must pass with it when nothing is planted.
  void (*surround)(Scenario& scenario) = nullptr;
  bool transactions = false;  // in every seed
};

[[nodiscard]] std::span<const InjectedBug> injected_bugs();
// Null: there is none of that name.
[[nodiscard]] const InjectedBug* injected_bug_named(std::string_view name);
// The failure is the one that the plant must lead to: no broken promise is found by a timeout.
[[nodiscard]] bool is_sign_of(const InjectedBug& injected_bug, std::string_view reason);

}  // namespace esc::escsim
