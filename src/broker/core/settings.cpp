#include "settings.h"

#include <algorithm>

#include "esc/migration/setting_names.h"
#include "esc/settings/policy.h"
#include "esc/settings/value.h"

namespace esc::broker {

void apply_to(const settings::TopicSettings& settings, replica::Partition& partition) {
  const bool deletes = settings.cleanup_delete;
  partition.set_retention({deletes ? settings.retention_ms : -1, deletes ? settings.retention_bytes : -1});
  partition.set_log_append_time(settings.log_append_time);
  std::optional<replica::CompactionRules> rules;
  if (settings.cleanup_compact) {
    rules = {.delete_retention_ms = settings.delete_retention_ms,
             .min_lag_ms = settings.min_compaction_lag_ms,
             .max_lag_ms = settings.max_compaction_lag_ms,
             .dirty_permille = static_cast<std::uint32_t>(settings.min_cleanable_dirty_ratio * 1000)};
  }
  partition.set_compaction(rules);
}

void apply_to(const TopicView& view, replica::Partition& partition) {
  apply_to(view.settings, partition);
  const catalog::PromotionHold& hold = view.topic->source.hold;
  replica::Retention retention = view.topic->source.follows ? replica::Retention() : partition.retention();
  retention.completes_deletions = hold.delay_ms >= 0 && !hold.keeps_deleted;
  retention.holds_compaction = hold.of_compaction;
  partition.set_retention(retention);
  if (view.topic->source.compacts_from != 0) partition.set_compaction(std::nullopt);
}

replica::RollRules roll_rules(const settings::TopicSettings& settings) {
  // Only sealed segments are compacted, so they must roll within max.compaction.lag.ms (KIP-354).
  const std::int64_t ms = settings.cleanup_compact
                              ? std::min(settings.segment_ms, settings.max_compaction_lag_ms)
                              : settings.segment_ms;
  return {static_cast<std::uint64_t>(settings.segment_bytes), ms};
}

void log_settings(obs::LogSource& log, const BrokerOptions& of_file, const catalog::Catalog& catalog,
                  catalog::Settings& told) {
  const auto [of_node, of_cluster] = catalog::dynamic_settings(catalog, of_file.node);
  catalog::Settings now = of_cluster;
  std::erase_if(
      now, [&](const auto& setting) { return settings::find_setting(of_node, setting.first) != nullptr; });
  now.insert(now.end(), of_node.begin(), of_node.end());
  for (const auto& [name, value] : now) {
    if (std::ranges::find(told, std::pair(name, value)) != told.end()) continue;
    if (const Status status = catalog::check_against_file(of_file, name, value); !status) {
      log.info("setting_overridden", {{"name", migration::standard_setting_name(name)},
                                      {"value", std::string_view(value)},
                                      {"cause", std::string_view(status.error().message)}});
      continue;
    }
    const settings::Definition* const key = settings::find_node_key(name);
    log.info("setting_holds",
             {{"name", migration::standard_setting_name(name)},
              {"value", std::string_view(value)},
              {"in_file", of_file.of_file(key == nullptr ? "" : key->file_key)},
              {"cause",
               "a dynamic setting overrides the configuration file; use esctl config to show or remove it"}});
  }
  told = std::move(now);
}

void log_base_values(obs::LogSource& log, const catalog::Settings& file,
                     const settings::NodeSettings& in_force, catalog::Settings& told) {
  catalog::Settings now;
  for (const settings::NodeKey& key : settings::node_keys()) {
    if (!has_base_value(key) || value_of(key, in_force) == file_value(key, file)) continue;
    const auto& setting = now.emplace_back(key.file_key, readable(key, value_of(key, in_force)));
    if (std::ranges::contains(told, setting)) continue;
    if (const std::string* const own = settings::find_setting(file, key.file_key)) {
      log.warn("setting_ignored",
               {{"name", key.file_key},
                {"value", setting.second},
                {"in_file", readable(key, *own)},
                {"cause", "the cluster has another value than this node's configuration"},
                {"fix", "write the same value into the file of every node, and restart them"}});
    } else {
      log.info("setting_of_cluster", {{"name", key.file_key}, {"value", setting.second}});
    }
  }
  told = std::move(now);
}

}  // namespace esc::broker
