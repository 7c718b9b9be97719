#include "bug_search.h"

#include <fmt/format.h>

#include <cstdio>
#include <fstream>
#include <map>
#include <sstream>

namespace esc::escsim {
namespace {

// Reads lines of the form "NAME found by seed N", and ignores all others.
std::map<std::string, std::uint64_t> read_found_seeds(const std::string& path) {
  std::map<std::string, std::uint64_t> seeds;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    std::string name;
    std::string word;
    std::uint64_t seed = 0;
    if (std::istringstream(line) >> name >> word >> word >> word >> seed) seeds[name] = seed;
  }
  return seeds;
}

FarmOptions options_for(FarmOptions farm, const InjectedBug& bug) {
  farm.once = farm.quiet = true;
  farm.keep_going = false;
  farm.simulation.surround = bug.surround;
  farm.simulation.features = bug.scenario_features();
  if (bug.nodes > 0) farm.simulation.nodes = bug.nodes;
  return farm;
}

// With a bug, only the failures that it is expected to cause count.
FarmResult run_range(FarmOptions farm, const InjectedBug* bug, std::uint64_t first, std::uint64_t last) {
  farm.first = first;
  farm.last = last;
  farm.evaluate = bug != nullptr;
  farm.simulation.injected_bug = bug;
  return run_seeds(farm);
}

}  // namespace

int check_injected_bugs(const FarmOptions& options, const std::string& earlier_output) {
  std::map<std::string, std::uint64_t> earlier_seeds = read_found_seeds(earlier_output);
  int missed = 0;
  int demanded = 0;
  int searched = 0;
  for (const InjectedBug& bug : injected_bugs()) {
    if (options.simulation.injected_bug != nullptr && options.simulation.injected_bug != &bug) continue;
    ++demanded;
    const FarmOptions farm = options_for(options, bug);
    const std::uint64_t earlier = earlier_seeds[std::string(bug.name)];
    FarmResult found;
    if (earlier >= 1 && earlier <= bug.seeds) found = run_range(farm, &bug, earlier, earlier);
    if (found.failed == 0) {
      ++searched;
      found = run_range(farm, &bug, 1, bug.seeds);
    }
    const bool clean =
        found.failed > 0 && run_range(farm, nullptr, found.first_failed, found.first_failed).failed == 0;
    if (!clean) ++missed;
    fmt::print("{:<28} {} {}\n", bug.name,
               found.failed == 0 ? fmt::format("NOT FOUND in {} seeds", bug.seeds)
               : clean           ? fmt::format("found by seed {}:", found.first_failed)
                                 : fmt::format("seed {} also FAILS without the bug:", found.first_failed),
               found.reason.substr(0, found.reason.find('\n')));
    std::fflush(stdout);
  }
  fmt::print("{} of {} injected bugs found; {} needed a search from seed 1\n", demanded - missed, demanded,
             searched);
  return missed == 0 ? 0 : 1;
}

}  // namespace esc::escsim
