// escsim: runs seeds of the simulator, in parallel processes, and tells which of them fail and why.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <string>

#include "bugs/bug_search.h"
#include "bugs/injected_bugs.h"
#include "esc/app/build_info.h"
#include "seed_runner.h"
#include "simulation.h"

// Options for jemalloc. Each seed reuses the memory of the previous one, so free pages stay mapped for five
// seconds, even those of large allocations. Without that limit, a worker grows by a megabyte per seed. Huge
// pages reduce TLB misses.
extern "C" const char* malloc_conf;
const char* malloc_conf = "dirty_decay_ms:5000,muzzy_decay_ms:5000,oversize_threshold:0,thp:always";

namespace esc::escsim {
namespace {

struct Options {
  std::string seeds;
  std::string list;
  std::string bug_seeds;
  std::uint64_t seed = 0;
  bool one = false;
  FarmOptions farm;
  std::string injected_bug;
  std::int64_t seconds = 0;
  bool logs = false;
  bool list_injected_bugs = false;
  bool check_injected_bugs = false;
};

bool parse_range(const std::string& text, FarmOptions& farm) {
  const std::size_t dots = text.find("..");
  char* end = nullptr;
  farm.first = std::strtoull(text.c_str(), &end, 10);
  if (dots == std::string::npos) {
    farm.last = farm.first;
    return end == text.c_str() + text.size();
  }
  if (end != text.c_str() + dots) return false;
  farm.last = std::strtoull(text.c_str() + dots + 2, &end, 10);
  return end == text.c_str() + text.size() && farm.last >= farm.first;
}

int replay(const Options& options) {
  SimulationOptions simulation = options.farm.simulation;
  simulation.seed = options.seed;
  simulation.print = true;
  simulation.logs = options.logs;
  const SimulationReport report = simulate(simulation);
  fmt::print("{}\n", describe(options.seed, report));
  return report.ok ? 0 : 1;
}

int list_injected_bugs() {
  for (const InjectedBug& info : injected_bugs())
    fmt::print("{:<28} {:>5} seeds  {}\n", info.name, info.seeds, info.what);
  return 0;
}

void add_feature_options(CLI::App& app, Features& features) {
  std::vector<std::string> names;
  std::string help = "Draw only from the ordinary features up to this one, as a saved seed does:";
  for (const FeatureInfo& info : kFeatures) {
    if (info.is_mode()) {
      app.add_flag_callback(
          fmt::format("--{}", info.name), [&] { features = features.with(info.feature); }, info.what);
    } else {
      names.emplace_back(info.name);
      help += fmt::format("\n{}: {}", info.name, info.what);
    }
  }
  app.add_option_function<std::string>(
         "--until",
         [&](const std::string& name) {
           features = changed_by(features, "until=" + name).value_or(features);
         },
         help)
      ->check(CLI::IsMember(names).description(""));
}

int run(int argc, char** argv) {
  Options options;
  CLI::App app{
      "Simulate whole clusters deterministically in virtual time, inject faults and check invariants. Each "
      "run is determined by its seed."};
  app.set_version_flag("--version", app::version_line("escsim"));
  app.add_option("--seeds", options.seeds, "Run these seeds: A..B");
  app.add_option("--regress", options.list, "Run the seeds listed in this file");
  app.add_option("--seed", options.seed, "Replay one seed and print its trace")
      ->each([&](const std::string&) { options.one = true; });
  app.add_option("--jobs", options.farm.jobs, "Number of parallel processes")->check(CLI::Range(1, 256));
  app.add_option("--nodes", options.farm.simulation.nodes,
                 "Nodes per cluster; 0 derives the number from the seed")
      ->check(CLI::Range(0, 9));
  app.add_option("--time", options.seconds,
                 "Virtual seconds of fault injection; 0 derives the time from the seed");
  app.add_option("--inject", options.injected_bug,
                 "Inject the named bug into the kind of scenario that finds it; see --list-bugs");
  app.add_flag("--list-bugs", options.list_injected_bugs, "List the bugs that can be injected");
  app.add_flag("--check-bugs", options.check_injected_bugs,
               "Check that the simulator finds every injected bug, or only the one named by --inject");
  app.add_option("--try-first", options.bug_seeds,
                 "With --check-bugs, first try the seeds in this saved output of an earlier run")
      ->check(CLI::ExistingFile);
  app.add_option("--stop-after", options.farm.seconds_max, "Stop after this many seconds of real time");
  add_feature_options(app, options.farm.simulation.features);
  app.add_flag("--once", options.farm.once, "Skip the second run of each seed, which checks determinism");
  app.add_flag("--probes", options.farm.probes,
               "Count the seeds that hit each probe, and fail if none hit a required one");
  app.add_flag("--keep-going", options.farm.keep_going, "Do not stop at the first failing seed");
  app.add_flag("--logs", options.logs, "With --seed, print the server logs on standard error");
  CLI11_PARSE(app, argc, argv);
  if (options.list_injected_bugs) return list_injected_bugs();
  if (const Features modes = options.farm.simulation.features.without(kOrdinaryFeatures);
      compatible(modes) != modes) {
    fmt::print(stderr, "escsim: these modes do not combine; see \"Not covered\" in tools/escsim/README.md\n");
    return 2;
  }
  options.farm.simulation.chaos_time = options.seconds * kSecond;
  if (!options.injected_bug.empty()) {
    const InjectedBug* const injected_bug = injected_bug_named(options.injected_bug);
    if (injected_bug == nullptr) {
      fmt::print(stderr, "escsim: unknown bug '{}'; run --list-bugs for the names\n", options.injected_bug);
      return 2;
    }
    options.farm.simulation.injected_bug = injected_bug;
    options.farm.simulation.surround = injected_bug->surround;
    options.farm.simulation.features = injected_bug->scenario_features();
    if (injected_bug->nodes > 0) options.farm.simulation.nodes = injected_bug->nodes;
  }
  if (options.check_injected_bugs) return check_injected_bugs(options.farm, options.bug_seeds);
  if (!options.list.empty()) return run_list(options.list, options.farm);
  if (options.one) return replay(options);
  if (options.seeds.empty() || !parse_range(options.seeds, options.farm)) {
    fmt::print(stderr, "escsim: specify --seeds A..B or --seed S\n");
    return 2;
  }
  return run_farm(options.farm);
}

}  // namespace
}  // namespace esc::escsim

int main(int argc, char** argv) {
  return esc::escsim::run(argc, argv);
}
