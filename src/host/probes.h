// Measures the three waits of a produce request on the CPUs of a node's placement plan.
#pragma once

#include <array>

#include "esc/base/units.h"
#include "esc/host/tuning_plan.h"
#include "esc/io/descriptor.h"

namespace esc::host {

inline constexpr std::array<const char*, 3> kProbeNames = {"durable write", "wake-up", "round trip"};
using Samples = std::vector<Nanos>;

class Probes {
 public:
  // Creates an unnamed file in the file system of the WAL, and a TCP connection on the loopback interface.
  [[nodiscard]] static Result<Probes> open(const TuningTarget& target);
  // Runs the probe with this index in kProbeNames for a tenth of a second. Returns at least one sample.
  [[nodiscard]] Result<Samples> measure(std::size_t probe) const;

 private:
  [[nodiscard]] bool write_block(std::size_t number) const;
  [[nodiscard]] bool connect();
  [[nodiscard]] Result<Samples> measure_round_trips() const;

  topo::CpuSet data_cpus_;
  topo::CpuSet other_cpus_;
  io::Descriptor file_{-1};
  io::Descriptor client_{-1};
  io::Descriptor server_{-1};
};

}  // namespace esc::host
