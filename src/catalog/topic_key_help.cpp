#include "esc/catalog/topic_key_help.h"

#include "esc/catalog/topic_keys.h"

namespace esc::catalog {
namespace {

constexpr std::string_view kLargestInt64 = "9223372036854775807";

struct HelpRow {
  std::string_view category;
  std::string_view name;
  std::vector<std::pair<std::string_view, std::string_view>> special_values{};
  std::vector<std::string_view> choices{};
};

// Lists every key that has an effect.
std::vector<HelpRow> help_rows() {
  return {
      {"Retention", "cleanup.policy", {}, {"delete", "compact", "compact,delete"}},
      {"Retention", "retention.ms", {{"-1", "No time limit"}}},
      {"Retention", "retention.bytes", {{"-1", "No size limit"}}},
      {"Compaction", "delete.retention.ms"},
      {"Compaction", "min.cleanable.dirty.ratio"},
      {"Compaction", "min.compaction.lag.ms", {{"0", "No delay"}}},
      {"Compaction", "max.compaction.lag.ms", {{kLargestInt64, "No limit"}}},
      {"Deduplication", "dedup.window.ms", {{"-1", "Disabled"}, {"0", "Disabled"}}},
      {"Deduplication", "dedup.id"},
      {"Deduplication", "dedup.window.bytes"},
      {"Records", "max.message.bytes"},
      {"Records", "max.decompressed.message.bytes", {{"2147483639", "No limit"}}},
      {"Records", "message.timestamp.type"},
      {"Records", "message.timestamp.before.max.ms", {{kLargestInt64, "No limit"}}},
      {"Records", "message.timestamp.after.max.ms", {{kLargestInt64, "No limit"}}},
      {"Compression", "compression.type", {}, {"producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"}},
      {"Compression", "compression.gzip.level", {{"-1", "Default level of gzip"}}},
      {"Compression", "compression.lz4.level"},
      {"Compression", "compression.zstd.level"},
      {"Replication", "min.insync.replicas", {{"1", "A majority"}}},
      {"Monitoring", kLatencyBudgetKey, {{"0", "No budget"}}},
      {"Segments", "segment.bytes"},
      {"Segments", "segment.ms"},
  };
}

bool has_effect(const TopicKey& key) {
  return !std::holds_alternative<KeptRule>(key.rule) && !std::holds_alternative<FixedRule>(key.rule);
}

std::string_view form_type(ConfigType type) {
  if (type == ConfigType::int32 || type == ConfigType::int64) return "integer";
  if (type == ConfigType::real) return "number";
  return type == ConfigType::boolean ? "boolean" : "text";
}

TopicKeyHelp help_of(const HelpRow& row) {
  const TopicKey& key = *find_topic_key(row.name);
  TopicKeyHelp help{.name = key.name,
                    .node_name = key.node_name,
                    .category = row.category,
                    .explanation = key.documentation,
                    .built_in = value_of(key, TopicSettings(), nullptr),
                    .choices = row.choices,
                    .special_values = row.special_values,
                    .has_effect = has_effect(key)};
  if (key.name.ends_with(".ms")) help.unit = "ms";
  if (key.name.ends_with(".bytes")) help.unit = "bytes";
  if (const auto* const rule = std::get_if<NumberRule>(&key.rule)) {
    help.min = rule->min;
    help.max = rule->max;
  }
  if (const auto* const rule = std::get_if<WordRule>(&key.rule)) help.choices = {rule->off, rule->on};
  if (const auto* const rule = std::get_if<FixedRule>(&key.rule)) help.choices.push_back(rule->value);
  if (!help.has_effect && help.built_in == kLargestInt64)
    help.special_values.emplace_back(kLargestInt64, "No limit");
  if (!help.has_effect && help.built_in == "-2")
    help.special_values.emplace_back("-2", "Same as the retention");
  if (!help.has_effect && help.built_in == "-1") help.special_values.emplace_back("-1", "Not set");
  help.type = help.choices.empty() ? form_type(key.type) : "choice";
  return help;
}

}  // namespace

std::vector<TopicKeyHelp> topic_key_help() {
  std::vector<TopicKeyHelp> all;
  for (const HelpRow& row : help_rows()) all.push_back(help_of(row));
  for (const TopicKey& key : topic_keys()) {
    if (!has_effect(key)) all.push_back(help_of({"Kafka compatibility", key.name}));
  }
  return all;
}

}  // namespace esc::catalog
