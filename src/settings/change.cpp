#include "esc/settings/change.h"

#include <algorithm>
#include <optional>

#include "esc/base/saved_text.h"
#include "esc/base/text.h"
#include "esc/migration/setting_names.h"
#include "esc/settings/resolve.h"
#include "esc/settings/value.h"
#include "internal.h"

namespace esc::settings {
namespace {

using Operation = ConfigChange::Operation;

// Every core of every node holds the overrides. The limit leaves room for the throttled replica lists of a
// reassignment of 10,000 partitions.
constexpr std::size_t kOverridesBytesMax = 256 * kKiB;

// Appends to or subtracts from a list. Appending an existing element or subtracting a missing one has no
// effect.
std::string changed_list(std::string_view before, const ConfigChange& change) {
  std::vector<std::string_view> words = before.empty() ? std::vector<std::string_view>() : words_of(before);
  for (const std::string_view word : words_of(change.value)) {
    const auto found = std::ranges::find(words, word);
    if (change.operation == Operation::subtract) {
      std::erase(words, word);
    } else if (found == words.end()) {
      words.push_back(word);
    }
  }
  std::string after;
  for (const std::string_view word : words) after += (after.empty() ? "" : ",") + std::string(word);
  return after;
}

// Checks the constraints that involve several keys.
Status check_together(const TopicSettings& settings, const Overrides& overrides) {
  if (settings.min_compaction_lag_ms > settings.max_compaction_lag_ms) {
    return fail(Errc::invalid_argument,
                "min.compaction.lag.ms = " + std::to_string(settings.min_compaction_lag_ms) +
                    " must not exceed max.compaction.lag.ms = " +
                    std::to_string(settings.max_compaction_lag_ms) + "; you can change both in one request");
  }
  std::size_t bytes = 0;
  for (const auto& [key, value] : overrides) bytes += key.size() + value.size();
  if (bytes <= kOverridesBytesMax) return {};
  return fail(Errc::too_large,
              "the topic's settings total " + std::to_string(bytes) + " bytes, but the limit is 256 KiB");
}

// `prefix` precedes the names of the settings.
Status check_together(const ConsumerTimes& times, const std::string& prefix) {
  if (times.heartbeat_interval_ms < times.session_timeout_ms) return {};
  return fail(Errc::invalid_argument,
              prefix + "consumer.heartbeat.interval.ms = " + std::to_string(times.heartbeat_interval_ms) +
                  " must be less than " + prefix + "consumer.session.timeout.ms = " +
                  std::to_string(times.session_timeout_ms) + "; you can change both in one request");
}

Status check_together(const NodeSettings& of_file, const Overrides& overrides) {
  const NodeSettings node = resolve(of_file, {{}, overrides});
  const ConsumerGroupLimits& limits = node.consumer_groups;
  if (limits.session_timeout_min_ms <= limits.session_timeout_max_ms)
    return check_together(node.group_defaults.times, "group.");
  return fail(
      Errc::invalid_argument,
      "tuning.consumer_groups.session_timeout_min_ms = " + std::to_string(limits.session_timeout_min_ms) +
          " must not exceed tuning.consumer_groups.session_timeout_max_ms = " +
          std::to_string(limits.session_timeout_max_ms) + "; you can change both in one request");
}

// Returns the validated value after a change other than a removal. `before` is the current override, or null.
// As in Kafka, the value is trimmed, and a boolean is case-insensitive.
template <class Values>
Result<std::string> changed_value(const Key<Values>& key, Values defaults, const std::string* before,
                                  const ConfigChange& change) {
  const std::string name(key.name);
  std::string value(trimmed(change.value));
  if (key.type.kind == Kind::boolean) value = lower_case(value);
  if (change.operation != Operation::set && key.type.kind != Kind::list) {
    return fail(Errc::unsupported,
                std::string("nothing can be ") +
                    (change.operation == Operation::append ? "appended to " : "subtracted from ") + name +
                    ": its value is not a list; set the whole value");
  }
  if (change.operation != Operation::set)
    value = changed_list(before == nullptr ? value_of(key, defaults) : *before, change);
  if (!is_text(value)) return fail(Errc::invalid_argument, name + ": the value is not UTF-8 text");
  if (Status status = set_value(key, defaults, value); !status)
    return std::unexpected(std::move(status.error()));
  return value;
}

// `check_unknown` is called for a change whose key `find` does not know. It may accept only a removal.
template <class Values>
Result<Overrides> apply_changes(const Key<Values>* (*find)(std::string_view), const Values& defaults,
                                Overrides overrides, const std::vector<ConfigChange>& changes,
                                bool replaces_all, const auto& check_unknown) {
  if (replaces_all) {
    std::erase_if(overrides, [find](const auto& setting) {
      const Key<Values>* const key = find(setting.first);
      return key == nullptr ? setting.first != kDefaultsKey : !key->survives_replacement;
    });
  }
  for (const ConfigChange& change : changes) {
    std::optional<std::string> value;
    if (const Key<Values>* const key = find(change.key); key == nullptr) {
      if (Status status = check_unknown(change); !status) return std::unexpected(std::move(status.error()));
    } else if (change.operation != Operation::remove) {
      auto changed = changed_value(*key, defaults, find_setting(overrides, change.key), change);
      if (!changed) return std::unexpected(std::move(changed.error()));
      value = std::move(*changed);
    }
    std::erase_if(overrides, [&](const auto& setting) { return setting.first == change.key; });
    if (value) overrides.emplace_back(change.key, std::move(*value));
  }
  return overrides;
}

template <class Values>
std::string_view nearest_key(std::span<const Key<Values>> keys, std::string_view name) {
  std::vector<std::string_view> names;
  for (const Key<Values>& key : keys) names.push_back(key.name);
  std::ranges::sort(names);
  return nearest_name(name, names);
}

Status unknown_setting(std::string_view name, std::string_view meant) {
  return fail(Errc::unsupported, excerpt(name) + ": unknown setting" +
                                     (meant.empty() ? "" : "; did you mean " + std::string(meant) + "?"));
}

Status check_unknown_topic_key(const ConfigChange& change) {
  const auto of_default = std::ranges::find(topic_keys(), change.key, &Definition::node_name);
  const bool names_default = !change.key.empty() && of_default != topic_keys().end();
  const std::string_view meant = names_default ? of_default->name : nearest_key(topic_keys(), change.key);
  // Mirroring tools remove every key that the source cluster has.
  if (change.operation == Operation::remove && meant.empty()) return {};
  return unknown_setting(change.key, meant);
}

Status unknown_group_key(const ConfigChange& change) {
  std::string known;
  for (const auto& key : group_keys()) known += (known.empty() ? "" : ", ") + std::string(key.name);
  return fail(Errc::unsupported, excerpt(change.key) + ": unknown setting; consumer groups support " + known);
}

Status unknown_node_key(std::span<const FileSetting> file_settings, std::string_view name) {
  const TopicKey* const of_topic = find_topic_key(name);
  const NodeKey* dynamic = find_overriding_key(name);
  if (of_topic != nullptr) dynamic = find_node_key(of_topic->node_name);
  for (const NodeKey& key : node_keys()) {
    if (!name.empty() && std::ranges::contains(key.kafka_names, name)) dynamic = &key;
  }
  if (dynamic != nullptr)
    return fail(Errc::unsupported,
                excerpt(name) + ": the dynamic setting is named " + std::string(dynamic->name));
  for (const FileSetting& setting : file_settings) {
    const Definition& key = *setting.definition;
    if (key.name != name && (name.empty() || std::ranges::count(key.kafka_names, name) == 0)) continue;
    return fail(Errc::unsupported, excerpt(name) + " cannot be changed dynamically; set " +
                                       std::string(key.name) +
                                       " in the configuration file and restart the node");
  }
  return unknown_setting(name, nearest_key(node_keys(), name));
}

}  // namespace

Result<Overrides> change_topic(const TopicSettings& defaults, const Overrides& before,
                               const std::vector<ConfigChange>& changes, bool replaces_all) {
  auto after =
      apply_changes(find_topic_key, defaults, before, changes, replaces_all, check_unknown_topic_key);
  if (!after) return after;
  if (Status status = check_together(resolve(defaults, *after), *after); !status)
    return std::unexpected(std::move(status.error()));
  return after;
}

Result<Overrides> change_group(const GroupSettings& defaults, const Overrides& before,
                               const std::vector<ConfigChange>& changes, bool replaces_all) {
  auto after = apply_changes(find_group_key, defaults, before, changes, replaces_all, unknown_group_key);
  if (!after) return after;
  return check_together(resolve(defaults, *after).times, "").and_then([&] { return std::move(after); });
}

Result<Overrides> change_node(const NodeSettings& of_file, std::span<const FileSetting> file_settings,
                              const Overrides& before, const std::vector<ConfigChange>& changes,
                              bool replaces_all) {
  auto after =
      apply_changes(find_node_key, of_file, before, changes, replaces_all, [&](const ConfigChange& change) {
        return unknown_node_key(file_settings, migration::standard_setting_name(change.key));
      });
  // A conflict that exists already must not block other changes.
  if (!after || !check_together(of_file, before)) return after;
  return check_together(of_file, *after).and_then([&] { return std::move(after); });
}

}  // namespace esc::settings
