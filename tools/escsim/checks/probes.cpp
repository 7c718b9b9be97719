#include "probes.h"

#include <fmt/format.h>

#include <optional>
#include <string_view>

namespace esc::escsim {
namespace {

struct ProbeInfo {
  std::string_view name;
  std::optional<Feature> required_by{};
};

constexpr std::array<ProbeInfo, kStages> kStageInfos = {{
    {"an election", Feature::crashes},
    {"a snapshot fetch", Feature::crashes},
    {"a membership change", Feature::membership},
    {"an open transaction", Feature::jobs},
    {"an unconfirmed deletion", Feature::recreation},
    {"a lost lease", Feature::long_cuts},
    {"a move", Feature::moves},
    {"a split", Feature::splits},
}};

constexpr std::array<std::string_view, kFaults> kFaultNames = {"kill",  "power", "stop", "pause", "network",
                                                               "stall", "error", "full", "loss",  "clock"};

// The quotations are from docs/guarantees.md.
constexpr std::array<ProbeInfo, kProbes> kProbeInfos = {{
    {"limit: a leader's memory is full", Feature::crashes},
    {"limit: a follower's memory is full", Feature::crashes},
    {"limit: a disk is full", Feature::crashes},
    {"limit: a producer table is full", Feature::small_tables},
    {"limit: a deduplication window is full", Feature::small_tables},
    {"limit: a list of leader epochs is full", Feature::small_tables},
    {"check: an unknown producer must retry its oldest batch", Feature::small_tables},
    {"check: a ListOffsets follows a batch on its connection", Feature::small_tables},
    {"check: a replica compacts", Feature::rollbacks},
    {"check: the settings forbid cleanup", Feature::long_cuts},
    {"check: a record follows an acknowledged deletion", Feature::recreation},
    {"check: an OffsetFetch follows an acknowledged re-creation", Feature::long_cuts},
    {"check: the cluster adopts a policy while a member's file is missing", Feature::differing_files},
    {"check: an edit that all files share changes a base value", Feature::differing_files},
    {"check: the cluster ignores the file of a node that has joined", Feature::differing_files},
    // "A commit request that timed out can also arrive late". Only the offset of such a request may be read.
    {"tolerance: a late offset commit"},
    // "until retention, compaction or an explicit deletion removes it". The record must have been sent before
    // that deletion was acknowledged.
    {"tolerance: a record is deleted before any node shows it"},
    // The cluster "lacks the guarantees that need feature level 5". The topic must predate that level.
    {"tolerance: a deletion below feature level 5"},
    // The observers miss a batch that a node commits while it starts, or in the iteration that deletes its
    // topic.
    {"tolerance: a served batch of the recreated topic is unknown"},
    // "A request without a response may or may not have been applied". It must take effect within three
    // seconds of the next acknowledged change.
    {"tolerance: a late creation or deletion"},
    // The same sentence. It applies only to the key of that request.
    {"tolerance: the latest value of a key is unknown"},
}};

constexpr std::size_t probe_of(std::size_t stage) {
  return kProbes + stage;
}

constexpr std::size_t probe_of(std::size_t fault, std::size_t stage) {
  return kProbes + kStages * (fault + 1) + stage;
}

// Data is lost only while the other replicas are intact, and no member changes.
bool can_coincide(std::size_t fault, std::size_t stage) {
  return static_cast<Fault>(fault) != Fault::data_loss || static_cast<Stage>(stage) == Stage::transaction;
}

}  // namespace

void Probes::enter(Stages stages) {
  stages_ = stages;
  for (std::size_t stage = 0; stage < kStages; ++stage) {
    if (stages[stage]) hits_.set(probe_of(stage));
  }
}

void Probes::strike(Fault fault) {
  for (std::size_t stage = 0; stage < kStages; ++stage) {
    if (stages_[stage]) hits_.set(probe_of(std::to_underlying(fault), stage));
  }
}

void Probes::add_to(Counts& counts) const {
  for (std::size_t probe = 0; probe < kCount; ++probe) counts[probe] += hits_[probe] ? 1 : 0;
}

std::string describe_probes(const Probes::Counts& counts) {
  std::string text = fmt::format("{:<26}{:>8}", "Seeds with a fault during", "(any)");
  for (const std::string_view fault : kFaultNames) text += fmt::format("{:>8}", fault);
  for (std::size_t stage = 0; stage < kStages; ++stage) {
    text += fmt::format("\n{:<26}{:>8}", kStageInfos[stage].name, counts[probe_of(stage)]);
    for (std::size_t fault = 0; fault < kFaults; ++fault)
      text += fmt::format("{:>8}", counts[probe_of(fault, stage)]);
  }
  for (std::size_t probe = 0; probe < kProbes; ++probe)
    text += fmt::format("\n{:>8}  {}", counts[probe], kProbeInfos[probe].name);
  return text;
}

// With a mode, only the probes of that mode are required, because its runs are short.
std::vector<std::string> missed_probes(const Probes::Counts& counts, Features features) {
  const Features modes = features.without(kOrdinaryFeatures);
  const auto is_required = [&](const ProbeInfo& info) {
    return info.required_by && (modes.empty() ? features : modes).has(*info.required_by);
  };
  std::vector<std::string> missed;
  for (std::size_t probe = 0; probe < kProbes; ++probe) {
    if (is_required(kProbeInfos[probe]) && counts[probe] == 0) missed.emplace_back(kProbeInfos[probe].name);
  }
  for (std::size_t stage = 0; stage < kStages; ++stage) {
    for (std::size_t fault = 0; fault < kFaults; ++fault) {
      if (is_required(kStageInfos[stage]) && can_coincide(fault, stage) &&
          counts[probe_of(fault, stage)] == 0)
        missed.push_back(
            fmt::format("the fault '{}' during {}", kFaultNames[fault], kStageInfos[stage].name));
    }
  }
  return missed;
}

}  // namespace esc::escsim
