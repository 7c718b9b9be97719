#include "esc/catalog/topic_settings.h"
#include "esc/base/saved_text.h"

#include <algorithm>

#include "esc/base/text.h"
#include "esc/catalog/topic_keys.h"

namespace esc::catalog {
namespace {

// A hidden override that records the version of the defaults with which a topic was created. Older releases
// ignore it.
constexpr std::string_view kDefaultsKey = "esc.defaults";
constexpr std::string_view kDefaultsNow = "2";
constexpr std::int64_t kTimestampAfterMaxMs = 3'600'000;
// Every core of every node holds the overrides. The limit leaves room for the throttled replica lists of a
// reassignment of 10,000 partitions.
constexpr std::size_t kOverridesBytesMax = 256 * kKiB;

std::unexpected<Error> unknown_key(std::string_view key) {
  constexpr std::size_t kShownMax = 200;
  std::string message = shown(cut(key, kShownMax)) + ": unknown setting";
  const std::string_view nearest = nearest_topic_key(key);
  if (!nearest.empty()) message += "; did you mean " + std::string(nearest) + "?";
  return fail(Errc::unsupported, std::move(message));
}

// Normalizes a value as Kafka does, by trimming spaces and converting booleans to lower case.
std::string tidy(const TopicKey& key, std::string_view value) {
  return key.type == ConfigType::boolean ? lower_case(trimmed(value)) : std::string(trimmed(value));
}

// Appends to or subtracts from a list. Appending an existing element or subtracting a missing one has no
// effect.
std::string changed_list(std::string_view before, const ConfigChange& change) {
  std::vector<std::string_view> words = before.empty() ? std::vector<std::string_view>() : words_of(before);
  for (const std::string_view word : words_of(change.value)) {
    const auto found = std::ranges::find(words, word);
    if (change.operation == ConfigChange::Operation::subtract) {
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
Status check_together(const TopicSettings& settings, const TopicOverrides& overrides) {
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

}  // namespace

std::optional<wire::CompressionSettings> compression_of(const TopicSettings& settings, wire::Codec codec) {
  if (!settings.codec || *settings.codec == codec) return std::nullopt;
  wire::CompressionSettings compression = wire::CompressionSettings::usual(*settings.codec);
  if (compression.codec == wire::Codec::gzip) compression.level = static_cast<int>(settings.gzip_level);
  if (compression.codec == wire::Codec::lz4) compression.level = static_cast<int>(settings.lz4_level);
  if (compression.codec == wire::Codec::zstd) compression.level = static_cast<int>(settings.zstd_level);
  return compression;
}

Result<std::string> changed_value(const TopicKey& key, const TopicSettings& defaults,
                                  const std::string* before, const ConfigChange& change) {
  if (change.operation == ConfigChange::Operation::set) return tidy(key, change.value);
  if (key.type != ConfigType::list) {
    const bool append = change.operation == ConfigChange::Operation::append;
    return fail(Errc::unsupported, std::string("nothing can be ") +
                                       (append ? "appended to " : "subtracted from ") + change.key +
                                       ": its value is not a list; set the whole value");
  }
  return changed_list(before == nullptr ? value_of(key, defaults, nullptr) : *before, change);
}

Status apply_override(TopicSettings& settings, std::string_view key, std::string_view value) {
  const TopicKey* const known = find_topic_key(key);
  return known == nullptr ? Status(unknown_key(key)) : set(*known, settings, value);
}

Result<TopicOverrides> change_overrides(const TopicSettings& defaults, const TopicOverrides& before,
                                        const std::vector<ConfigChange>& changes, bool replaces_all) {
  TopicOverrides after = before;
  if (replaces_all) std::erase_if(after, [](const auto& pair) { return pair.first != kDefaultsKey; });
  TopicSettings settings = defaults;
  for (const ConfigChange& change : changes) {
    const TopicKey* const key = find_topic_key(change.key);
    const bool remove = change.operation == ConfigChange::Operation::remove;
    // Allow removing unknown keys, because mirroring tools reset every key that the source cluster has.
    if (key == nullptr && (!remove || !nearest_topic_key(change.key).empty())) return unknown_key(change.key);
    std::optional<std::string> value;
    if (!remove) {
      auto changed = changed_value(*key, defaults, find_setting(after, change.key), change);
      if (!changed) return std::unexpected(std::move(changed.error()));
      if (!is_text(*changed))
        return fail(Errc::invalid_argument, change.key + ": the value is not UTF-8 text");
      if (Status status = set(*key, settings, *changed); !status)
        return std::unexpected(std::move(status.error()));
      value = std::move(*changed);
    }
    std::erase_if(after, [&](const auto& pair) { return pair.first == change.key; });
    if (value) after.emplace_back(change.key, std::move(*value));
  }
  if (Status status = check_together(resolve(defaults, after), after); !status)
    return std::unexpected(std::move(status.error()));
  return after;
}

void adopt_new_defaults(TopicOverrides& overrides) {
  overrides.emplace_back(kDefaultsKey, kDefaultsNow);
}

TopicSettings resolve_defaults(const TopicSettings& defaults, const TopicOverrides& overrides) {
  TopicSettings settings = defaults;
  if (find_setting(overrides, kDefaultsKey) != nullptr) {
    settings.timestamp_after_max_ms = std::min(defaults.timestamp_after_max_ms, kTimestampAfterMaxMs);
  }
  return settings;
}

TopicSettings resolve(const TopicSettings& defaults, const TopicOverrides& overrides) {
  TopicSettings settings = resolve_defaults(defaults, overrides);
  // Accept an override that was set when the node's limit was higher. It is clamped below.
  settings.message_bytes_limit = std::numeric_limits<std::int32_t>::max();
  for (const auto& [key, value] : overrides) {
    const TopicKey* const known = find_topic_key(key);
    if (known != nullptr) (void)set(*known, settings, value);
  }
  settings.message_bytes_limit = defaults.message_bytes_limit;
  settings.max_message_bytes = std::min(settings.max_message_bytes, settings.message_bytes_limit);
  return settings;
}

std::vector<ConfigDescription> describe(const TopicSettings& settings, const TopicOverrides& overrides) {
  std::vector<ConfigDescription> all;
  all.reserve(topic_keys().size());
  for (const TopicKey& key : topic_keys()) {
    all.push_back({.key = key.name,
                   .value = value_of(key, settings, find_setting(overrides, key.name)),
                   .type = key.type,
                   .read_only = std::holds_alternative<FixedRule>(key.rule),
                   .documentation = key.documentation,
                   .node_key = key.node_name});
  }
  return all;
}

const char* topic_name_problem(std::string_view name) {
  if (name.empty()) return "the topic name is empty";
  if (name.size() > 249) return "the topic name is longer than 249 characters";
  if (name == "." || name == "..") return "the topic name must not be . or ..";
  const bool legal = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  });
  return legal ? nullptr : "the topic name has characters other than letters, digits, '.', '_' and '-'";
}

}  // namespace esc::catalog
