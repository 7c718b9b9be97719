#include "tuning_target.h"

#include <filesystem>

namespace esc::app {
namespace {

host::TuningGoal goal_of(const Config& config, const topo::Plan& plan) {
  if (config.profile == "latency" || plan.idle == topo::IdleStrategy::spin) return host::TuningGoal::latency;
  return config.profile == "laptop" || config.profile == "ci" ? host::TuningGoal::shared
                                                              : host::TuningGoal::throughput;
}

std::string source_pair(const std::string& key, const std::string& value) {
  const bool names_file =
      key == "config" || key.ends_with("_dir") || (key == "profile" && names_profile_file(value));
  std::error_code error;
  return key + "=" + (names_file ? std::filesystem::absolute(value, error).string() : value);
}

}  // namespace

host::TuningTarget tuning_target(const Config& config, const topo::Topology& topology,
                                 const topo::Plan& plan) {
  return {.goal = goal_of(config, plan),
          .topology = topology,
          .request = placement_request(config),
          .plan = plan,
          .data_dir = config.data_dir,
          .wal_dir = config.wal_dir};
}

std::vector<std::string> encode_tuning_sources(const ConfigSources& sources) {
  std::vector<std::string> pairs;
  if (sources.config_file) pairs.push_back(source_pair("config", *sources.config_file));
  for (const auto& [key, value, origin] : sources.overrides) {
    if (key.starts_with("tuning.") || key.ends_with("_dir") || key == "profile" || key == "kafka.listen" ||
        key == "node.id" || key == "cluster.nodes")
      pairs.push_back(source_pair(key, value));
  }
  if (sources.profile) pairs.push_back(source_pair("profile", *sources.profile));
  return pairs;
}

ConfigSources decode_tuning_sources(const std::vector<std::string>& pairs) {
  ConfigSources sources;
  for (const std::string& pair : pairs) {
    const std::string key = pair.substr(0, pair.find('='));
    const std::string value = pair.substr(pair.find('=') + 1);
    if (key == "config") {
      sources.config_file = value;
    } else {
      sources.overrides.push_back({.key = key, .value = value, .origin = "the tuning journal"});
    }
  }
  return sources;
}

}  // namespace esc::app
