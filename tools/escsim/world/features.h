// The features from which a seed draws its scenario. Any features combine, unless one excludes the other.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <utility>

namespace esc::escsim {

enum class Feature : std::uint8_t {
  // Ordinary seeds have these. Add a new one at the end, so that until() keeps the scenarios of saved seeds.
  crashes,
  targeted_faults,
  membership,
  recreation,
  unreadable_sectors,
  wide_requests,
  growth,
  rollbacks,
  expiry,
  jobs,
  data_path,
  long_cuts,
  small_tables,
  differing_files,
  // A flag adds each of these modes.
  transactions,
  forced,
  upgraded,
  secured,
  lanes,
  moves,
  splits,
  scaled,
  mirrored,
};

class Features {
 public:
  constexpr Features() = default;
  constexpr Features(std::initializer_list<Feature> features) {
    for (const Feature feature : features) bits_ |= bit(feature);
  }

  // Returns `last` and all features before it.
  [[nodiscard]] static constexpr Features until(Feature last) { return Features(2 * bit(last) - 1); }

  bool operator==(const Features&) const = default;
  [[nodiscard]] constexpr bool empty() const { return bits_ == 0; }
  [[nodiscard]] constexpr bool has(Feature feature) const { return (bits_ & bit(feature)) != 0; }
  [[nodiscard]] constexpr Features with(Feature feature) const { return Features(bits_ | bit(feature)); }
  [[nodiscard]] constexpr Features without(Features others) const { return Features(bits_ & ~others.bits_); }

 private:
  constexpr explicit Features(std::uint32_t bits) : bits_(bits) {}
  static constexpr std::uint32_t bit(Feature feature) { return 1U << std::to_underlying(feature); }

  std::uint32_t bits_ = 0;
};

inline constexpr Feature kLastOrdinaryFeature = Feature::differing_files;
inline constexpr Features kOrdinaryFeatures = Features::until(kLastOrdinaryFeature);

struct FeatureInfo {
  Feature feature;
  std::string_view name;
  const char* what;
  Features excludes{};  // README.md gives the reasons under "Not covered"

  [[nodiscard]] constexpr bool is_mode() const { return feature > kLastOrdinaryFeature; }
};

inline constexpr std::array kFeatures = std::to_array<FeatureInfo>({
    {Feature::crashes, "crashes", "Crashes, pauses, and short faults of the network and the disks"},
    {Feature::targeted_faults, "targeted_faults",
     "Targeted faults, lost disks, consumer groups and producers that retry"},
    {Feature::membership, "membership", "Membership changes, bit rot, and a limit on the producers' rate"},
    {Feature::recreation, "recreation", "A topic that is deleted and created again, and the lag watcher"},
    {Feature::unreadable_sectors, "unreadable_sectors",
     "Unreadable sectors, and changes of segment settings"},
    {Feature::wide_requests, "wide_requests", "Requests for several partitions"},
    {Feature::growth, "growth", "Clusters that begin as one node"},
    {Feature::rollbacks, "rollbacks",
     "Disk rollbacks, wrong clocks, full disks, compaction and DeleteRecords"},
    {Feature::expiry, "expiry", "Retention by time, and copies of running nodes"},
    {Feature::jobs, "jobs", "Transactions in a third of the seeds"},
    {Feature::data_path, "data_path",
     "Deferred segment writes, fetch sessions, racks, slow copies and added Raft groups"},
    {Feature::long_cuts, "long_cuts",
     "Network faults that outlast the catalog lease, while topics and their settings change"},
    {Feature::small_tables, "small_tables",
     "Short-lived producers, full tables of producers and event ids, and reads behind writes"},
    {Feature::differing_files, "differing_files",
     "Configuration files with different retention, authorization and limits, which change at restarts"},
    {Feature::transactions, "transactions", "Use transactions in every seed"},
    {Feature::forced,
     "forced",
     "Lose the disks of a majority and recover with a forced start",
     {Feature::growth, Feature::rollbacks, Feature::expiry, Feature::moves, Feature::splits,
      Feature::scaled}},
    {Feature::upgraded,
     "upgraded",
     "Start nodes on an earlier release, then upgrade and downgrade them one by one",
     {Feature::growth}},
    {Feature::secured, "secured", "Authenticate users, and revoke and restore their permissions"},
    {Feature::lanes, "lanes", "Enable the datagram path, and drop, duplicate, damage and reorder datagrams"},
    {Feature::moves, "moves", "Move Raft groups between five nodes"},
    {Feature::splits, "splits", "Split Raft groups, and in half of the seeds move them too"},
    {Feature::scaled, "scaled", "Run nine nodes with a replication factor of 3"},
    {Feature::mirrored, "mirrored", "Add a second cluster that mirrors the first"},
});

// Removes the features that others exclude.
[[nodiscard]] constexpr Features compatible(Features features) {
  for (const FeatureInfo& info : kFeatures) {
    if (features.has(info.feature)) features = features.without(info.excludes);
  }
  return features;
}

// Adds the mode `name`, or removes the ordinary features after the one that `name` gives as "until=NAME".
// Returns nullopt for other names.
[[nodiscard]] constexpr std::optional<Features> changed_by(Features features, std::string_view name) {
  constexpr std::string_view kUntil = "until=";
  for (const FeatureInfo& info : kFeatures) {
    if (info.is_mode() && name == info.name) return features.with(info.feature);
    if (!info.is_mode() && name.starts_with(kUntil) && name.substr(kUntil.size()) == info.name)
      return features.without(kOrdinaryFeatures.without(Features::until(info.feature)));
  }
  return std::nullopt;
}

}  // namespace esc::escsim
