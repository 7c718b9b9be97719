// Deliberate bugs that prove that the simulator's checkers detect real ones. Each bug is in one module and is
// enabled through that module's options. See README.md.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "esc/mirror/injected_bug.h"
#include "esc/shard/shard.h"
#include "world/scenario.h"

namespace esc::escsim {

// Operator mistakes during a forced reconfiguration. The checkers must detect their consequences.
enum class Mistake : std::uint8_t {
  none,
  wrong_survivor,  // goes on with a node that lacks something committed
  at_every_start,  // leaves --force-sole-voter in the command line, as if that were possible
};

// The features of a bug stay fixed when ordinary seeds gain new ones, so that the same seeds keep finding it.
[[nodiscard]] constexpr Features in_mode(Feature mode) {
  const bool is_early = mode == Feature::forced || mode == Feature::upgraded || mode == Feature::secured;
  return Features::until(is_early ? Feature::wide_requests : Feature::data_path).with(mode);
}

struct InjectedBug {
  std::string_view name;
  std::string_view what;
  std::uint32_t seeds = 0;  // found within so many seeds, counted from seed 1
  void (*apply)(shard::ShardOptions& options) = nullptr;
  // What must be found: a violation that the model has seen, or, when this is not empty, a failure with this
  // in its reason.
  std::string_view sign{};
  std::uint32_t nodes = 0;  // of every cluster; 0: the seed decides
  Mistake mistake = Mistake::none;
  Features features = Features::until(Feature::expiry);  // of the seeds that find it
  // Adjusts the scenario to create the rare conditions that trigger the bug. The adjusted scenario must pass
  // when no bug is injected.
  void (*surround)(Scenario& scenario) = nullptr;
  bool transactions = false;  // in every seed
  mirror::InjectedBug mirror_bug = mirror::InjectedBug::none;

  [[nodiscard]] Features scenario_features() const {
    return transactions ? features.with(Feature::transactions) : features;
  }
};

inline void switch_on(shard::ShardOptions& options, txn::InjectedBug injected_bug) {
  options.broker.transaction_bug = injected_bug;
}
inline void switch_on(shard::ShardOptions& options, replica::InjectedBug injected_bug) {
  options.group.replica_injected_bug = injected_bug;
}
inline void switch_on(shard::ShardOptions& options, broker::InjectedBug injected_bug) {
  options.broker.injected_bug = injected_bug;
}
inline void switch_on(shard::ShardOptions& options, catalog::InjectedBug injected_bug) {
  options.broker.catalog_bug = injected_bug;
}
inline void switch_on(shard::ShardOptions& options, controller::InjectedBug injected_bug) {
  options.broker.controller_bug = injected_bug;
}

// Defines a bug that seeds with these features find without an adjusted scenario.
template <auto kInjectedBug>
constexpr InjectedBug of_seeds(std::string_view name, std::string_view what, std::string_view sign,
                               Features features) {
  return {.name = name,
          .what = what,
          .seeds = 3000,
          .apply = [](shard::ShardOptions& options) { switch_on(options, kInjectedBug); },
          .sign = sign,
          .features = features};
}

[[nodiscard]] std::span<const InjectedBug> injected_bugs();
// Returns the part of injected_bugs() that concerns moves, splits, catalog followers and the planner.
[[nodiscard]] std::span<const InjectedBug> injected_scale_bugs();
[[nodiscard]] std::span<const InjectedBug> injected_mirror_bugs();
[[nodiscard]] std::span<const InjectedBug> injected_catalog_bugs();
[[nodiscard]] std::span<const InjectedBug> injected_order_bugs();
// Null: there is none of that name.
[[nodiscard]] const InjectedBug* injected_bug_named(std::string_view name);
// Returns true if `reason` is a failure that the injected bug is expected to cause. A timeout does not count
// as detecting a safety violation.
[[nodiscard]] bool is_sign_of(const InjectedBug& injected_bug, std::string_view reason);

}  // namespace esc::escsim
