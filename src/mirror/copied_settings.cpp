#include "copied_settings.h"

#include <algorithm>
#include <limits>
#include <map>

#include "esc/base/quantity.h"
#include "esc/base/text.h"
#include "esc/settings/topic_settings.h"
#include "esc/settings/value.h"

namespace esc::mirror {
namespace {

constexpr std::int8_t kSetOnTopic = 1;
constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();
constexpr std::size_t kNotedTextMax = 100;

// Returns the nearest valid value, or nullopt if there is none.
std::optional<std::string> nearest_valid(const settings::TopicKey& key, std::string_view value) {
  settings::TopicSettings topic;
  topic.message_bytes_limit = std::numeric_limits<std::int32_t>::max();
  if (set_value(key, topic, value)) return value_of(key, topic);
  const auto number = parse_integer(value);
  if (!number || !key.type.is_integer()) return std::nullopt;
  return std::to_string(std::clamp(*number, key.type.min, key.type.max));
}

}  // namespace

bool is_own_setting(wire::Array<wire::DescribeConfigsResponse::Config> configs, std::string_view name) {
  // An empty cleanup.policy determines the retention of the copy.
  return std::ranges::any_of(configs, [name](const auto& config) {
    const bool never_cleans =
        config.name == "cleanup.policy" && settings::trimmed(config.value.value_or("")).empty();
    return config.config_source == kSetOnTopic &&
           (config.name == name || (never_cleans && name.starts_with("retention.")));
  });
}

settings::Overrides copied_settings(wire::Array<wire::DescribeConfigsResponse::Config> configs,
                                    std::set<std::string>& notes) {
  // Kafka before 3.6 lacks these keys, and the defaults of this cluster may be stricter.
  std::map<std::string, std::string> values = {
      {"message.timestamp.after.max.ms", std::to_string(kUnlimited)},
      {"message.timestamp.before.max.ms", std::to_string(kUnlimited)}};
  bool never_cleans = false;
  for (const auto& config : configs) {
    const std::string_view given = settings::trimmed(config.value.value_or(""));
    const auto* const key = settings::find_topic_key(config.name);
    if (config.name == "cleanup.policy" && given.empty()) {
      never_cleans = true;
      continue;
    }
    const bool is_wanted = key != nullptr && key->is_mirrored;
    const std::optional<std::string> value = is_wanted ? nearest_valid(*key, given) : std::nullopt;
    const std::string name = shown(cut(config.name, kNotedTextMax));
    if (!value) {
      if (is_wanted || config.config_source == kSetOnTopic) notes.insert(name + " is not copied");
      continue;
    }
    if (key->type.kind != settings::Kind::real && parse_integer(given) != parse_integer(*value))
      notes.insert(name + "=" + shown(cut(given, kNotedTextMax)) + " is copied as " + *value);
    values[std::string(key->name)] = *value;
  }
  if (never_cleans) {
    values["cleanup.policy"] = "delete";
    values["retention.ms"] = values["retention.bytes"] = "-1";
  }
  return {values.begin(), values.end()};
}

}  // namespace esc::mirror
