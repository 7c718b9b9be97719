// Looks up configuration keys by name, and suggests keys for unknown names.
#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "config_key.h"
#include "esc/base/saved_text.h"
#include "esc/base/setting_aliases.h"

namespace esc::app {

const ConfigKey* find_config_key(std::string_view path) {
  const auto keys = config_keys();
  const auto key = std::ranges::find(keys, standard_setting_name(path), &ConfigKey::path);
  return key == keys.end() ? nullptr : &*key;
}

std::string unknown_key_message(std::string_view path) {
  if (standard_setting_name(path) == "kafka.when_isolated")
    return "unknown key; this is a dynamic setting, so run esctl config set kafka.when_isolated=serve";
  if (path != lower_case(path))
    return fmt::format("unknown key; keys and sections are in lower case: {}", lower_case(path));
  std::vector<std::string_view> names;
  for (const ConfigKey& key : config_keys()) names.push_back(key.path);
  std::string near = did_you_mean(path, names);
  if (near.empty()) {
    std::ranges::transform(names, names.begin(), released_setting_name);
    near = did_you_mean(path, names);
  }
  if (!near.empty()) return fmt::format("unknown key; did you mean {}?", standard_setting_name(near));
  return "unknown key; escd --print-config lists every key";
}

std::string alias_conflict_message(std::string_view standard, std::string_view released) {
  return fmt::format("{} and its alias {} have different values; remove one of them", standard, released);
}

}  // namespace esc::app
