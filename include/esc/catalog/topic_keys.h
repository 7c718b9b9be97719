// The table of topic configuration keys. Each row defines the accepted values and the field of TopicSettings
// that the key sets. The table has all keys of Kafka 4.4. Keys that have no effect on this server are still
// stored and shown, so that tools can read back what they set.
//
// Source: Kafka's topic configuration reference, and KIP-226 for the names of the broker-level defaults.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "esc/catalog/topic_settings.h"

namespace esc::catalog {

// A topic and a node have separate budgets under this name, so the node's value is not a topic default.
inline constexpr std::string_view kLatencyBudgetKey = "produce.latency.budget.ms";
// Validates and stores a value of that key. An error message begins with the value.
[[nodiscard]] Status set_latency_budget(Nanos& budget, std::string_view value);
// Returns true if the settings of a topic or a node have a budget other than 0.
[[nodiscard]] bool has_latency_budget(const TopicOverrides& settings);

// Each rule type defines how a value is validated and stored. A NumberRule accepts an integer in a range.
struct NumberRule {
  std::int64_t TopicSettings::* field;
  std::int64_t min;
  std::int64_t max;
};
struct WordRule {  // accepts one of two words and stores a bool
  bool TopicSettings::* field;
  std::string_view off;
  std::string_view on;
};
// A key with its own functions for parsing and formatting.
struct OwnRule {
  Status (*set)(TopicSettings& settings, std::string_view value);
  std::string (*get)(const TopicSettings& settings);
};
// A key that is stored but has no effect. `unless_set` is its default. If `max` is not 0, the value must be
// an integer from `min` to `max`. Otherwise the value only has to match TopicKey::type.
struct KeptRule {
  std::string_view unless_set;
  std::int64_t min = 0;
  std::int64_t max = 0;
};
// A key for behavior that is not configurable in this server. Only `value` is accepted, and `why` gives the
// reason.
struct FixedRule {
  std::string_view value;
  std::string_view why;
};

struct TopicKey {
  std::string_view name;
  std::string_view node_name;  // the Kafka broker setting that holds the default; empty if none
  ConfigType type;
  std::variant<NumberRule, WordRule, OwnRule, KeptRule, FixedRule> rule;
  std::string_view documentation;
};

// Returns all keys, sorted by name.
[[nodiscard]] std::span<const TopicKey> topic_keys();
[[nodiscard]] const TopicKey* find_topic_key(std::string_view name);
// Returns the topic key most similar to `name`, or an empty string if none is close.
[[nodiscard]] std::string_view nearest_topic_key(std::string_view name);

// Returns the entry of `names` most similar to `name`, or an empty string if none is close.
[[nodiscard]] std::string_view nearest_name(std::string_view name, std::span<const std::string_view> names);

// Returns the value of a setting, or null if it is not set.
[[nodiscard]] const std::string* find_setting(const TopicOverrides& settings, std::string_view name);

[[nodiscard]] std::string_view trimmed(std::string_view text);
// Splits a comma-separated list. Returns at least one element, which may be empty.
[[nodiscard]] std::vector<std::string_view> words_of(std::string_view list);

// Validates `value`, which must be trimmed, and stores it in `settings` if the key has an effect. An error
// message lists the accepted values.
[[nodiscard]] Status set(const TopicKey& key, TopicSettings& settings, std::string_view value);
// Returns the value that results from a set, append or subtract operation, without validating it. `before` is
// the current override, or null to start from `defaults`.
[[nodiscard]] Result<std::string> changed_value(const TopicKey& key, const TopicSettings& defaults,
                                                const std::string* before, const ConfigChange& change);
// Returns the effective value of `key` as text. A key with a KeptRule has no field in `settings`. For such a
// key, pass the value that is set on the topic as `kept`, or null if none is set.
[[nodiscard]] std::string value_of(const TopicKey& key, const TopicSettings& settings,
                                   const std::string* kept);

}  // namespace esc::catalog
