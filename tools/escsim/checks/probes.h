// Probes record what a seed has reached: the stages that the nodes entered, the faults that struck during
// each stage, the limits that were hit, and the tolerances that a check used. A check that no seed reaches
// proves nothing.
#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "world/features.h"

namespace esc::escsim {

enum class Stage : std::uint8_t {
  election,
  snapshot,
  membership_change,
  transaction,
  deletion,
  no_lease,
  move,
  split
};
inline constexpr std::size_t kStages = 8;
using Stages = std::bitset<kStages>;

enum class Fault : std::uint8_t {
  kill,
  power,
  stop,
  pause,
  network,
  disk_stall,
  disk_error,
  disk_full,
  data_loss,
  clock
};
inline constexpr std::size_t kFaults = 10;

// probes.cpp gives the bound and the reason of each tolerance.
enum class Probe : std::uint8_t {
  leader_memory_full,
  follower_memory_full,
  disk_full,
  producers_full,
  event_ids_full,
  epoch_dropped,
  first_batch_awaited,
  read_behind_write,
  compaction_pass,
  cleanup_forbidden,
  write_after_deletion,
  offset_after_recreation,
  file_awaited,
  edit_shared,
  joined_file_ignored,
  late_offset_commit,
  record_before_deletion,
  unfenced_deletion,
  unobserved_batch,
  late_topic_change,
  unknown_value,
};
inline constexpr std::size_t kProbes = 21;

class Probes {
 public:
  static constexpr std::size_t kCount = kProbes + kStages + kFaults * kStages;
  using Counts = std::array<std::uint64_t, kCount>;  // of seeds

  void hit(Probe probe) { hits_.set(std::to_underlying(probe)); }
  // Sets the stages that are in progress now.
  void enter(Stages stages);
  void strike(Fault fault);
  void add_to(Counts& counts) const;

 private:
  std::bitset<kCount> hits_;
  Stages stages_;
};

[[nodiscard]] std::string describe_probes(const Probes::Counts& counts);
// Returns the names of the probes that seeds with these features must hit, but did not.
[[nodiscard]] std::vector<std::string> missed_probes(const Probes::Counts& counts, Features features);

}  // namespace esc::escsim
