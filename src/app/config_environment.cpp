// Reads configuration keys from environment variables, which is how containers are usually configured.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "config_key.h"
#include "esc/app/config.h"
#include "esc/base/quantity.h"

namespace esc::app {
namespace {

constexpr std::string_view kVariablePrefix = "ESCD_";
constexpr std::string_view kConfigFileVariable = "ESCD_CONFIG";

// For a Service named escd, Kubernetes sets variables such as ESCD_SERVICE_HOST and ESCD_PORT_9092_TCP_ADDR.
bool is_service_link(std::string_view name, std::string_view value) {
  return name.contains("_SERVICE_") || name.contains("_TCP_") || value.starts_with("tcp://");
}

}  // namespace

std::string variable_name(std::string_view key) {
  std::string name(kVariablePrefix);
  for (const char letter : key)
    name += letter == '.' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  return name;
}

void add_environment(ConfigSources& sources, const char* const* environment) {
  std::vector<std::string> names;
  for (const ConfigKey& key : config_keys()) names.push_back(variable_name(key.name));
  std::vector<Override> settings;
  for (; *environment != nullptr; ++environment) {
    const std::string_view entry = *environment;
    const std::size_t equals = entry.find('=');
    if (!entry.starts_with(kVariablePrefix) || equals == std::string_view::npos) continue;
    const std::string name(entry.substr(0, equals));
    const std::string value(entry.substr(equals + 1));
    if (const auto known = std::ranges::find(names, name); known != names.end()) {
      const ConfigKey& key = config_keys()[static_cast<std::size_t>(known - names.begin())];
      settings.push_back({.key = std::string(key.name), .value = value, .origin = name});
    } else if (name == kConfigFileVariable) {
      if (!sources.config_file && !value.empty()) sources.config_file = value;
    } else if (!is_service_link(name, value)) {
      // Scripts that start earlier releases may have their own variables with this prefix, so this is no
      // error.
      const std::string near = did_you_mean(name, std::vector<std::string_view>(names.begin(), names.end()));
      sources.warnings.push_back(
          fmt::format("the environment variable {} names no configuration key and is ignored; {}", name,
                      near.empty() ? "see ENVIRONMENT in escd(8)" : "did you mean " + near + "?"));
    }
  }
  sources.overrides.insert(sources.overrides.begin(), settings.begin(), settings.end());
}

}  // namespace esc::app
