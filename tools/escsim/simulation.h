// Simulates a cluster and its clients for one seed, in four phases:
//   chaos  clients generate load while faults are injected
//   heal   faults stop, and the cluster must recover
//   quiet  producers stop
//   audit  all data is read and compared with the model
#pragma once

#include <cstdint>
#include <string>

#include "bugs/injected_bugs.h"
#include "checks/probes.h"
#include "world/scenario.h"

namespace esc::escsim {

struct SimulationOptions {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 0;  // 0: the seed decides
  const InjectedBug* injected_bug = nullptr;
  void (*surround)(Scenario& scenario) = nullptr;  // changes what the seed has decided
  Nanos chaos_time = 0;                            // 0: the seed decides
  Features features = kOrdinaryFeatures;
  bool print = false;  // the trace, on stdout
  bool logs = false;   // the nodes' own log lines, on stderr
};

struct SimulationReport {
  bool ok = false;
  std::string reason;
  std::uint64_t hash = 0;
  std::uint64_t acknowledged = 0;
  std::uint64_t events = 0;  // of the virtual clock
  Nanos virtual_time = 0;
  std::uint64_t boots = 0;
  std::uint64_t leaders = 0;
  Probes probes;
};

[[nodiscard]] SimulationReport simulate(const SimulationOptions& options);

}  // namespace esc::escsim
