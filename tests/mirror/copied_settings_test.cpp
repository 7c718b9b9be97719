#include "../../src/mirror/copied_settings.h"
#include "esc/settings/resolve.h"
#include "esc/settings/value.h"

#include <gtest/gtest.h>

namespace esc::mirror {
namespace {

using Config = wire::DescribeConfigsResponse::Config;

TEST(CopiedSettings, are_clamped_to_valid_values_and_name_what_is_skipped) {
  const std::vector<Config> configs = {{.name = "segment.ms", .value = "100"},
                                       {.name = "delete.retention.ms", .value = "9223372036854775807"},
                                       {.name = "max.message.bytes", .value = "0"},
                                       {.name = "min.cleanable.dirty.ratio", .value = "0.0"},
                                       {.name = "cleanup.policy", .value = "delete,compact"},
                                       {.name = "compression.type", .value = "brotli"},
                                       {.name = "min.insync.replicas", .value = "2", .config_source = 1},
                                       {.name = "remote.storage.enable", .value = "true", .config_source = 1},
                                       {.name = "flush.ms", .value = "1", .config_source = 5}};
  std::set<std::string> notes;
  const settings::Overrides settings = copied_settings(configs, notes);
  EXPECT_EQ(notes, (std::set<std::string>{
                       "compression.type is not copied",
                       "delete.retention.ms=9223372036854775807 is copied as 4611686018427387903",
                       "max.message.bytes=0 is copied as 1024", "min.insync.replicas is not copied",
                       "remote.storage.enable is not copied", "segment.ms=100 is copied as 1000"}));
  settings::TopicSettings applied;
  for (const auto& [key, value] : settings)
    EXPECT_TRUE(set_value(*settings::find_topic_key(key), applied, value)) << key;
  EXPECT_TRUE(applied.cleanup_compact && applied.cleanup_delete);
  EXPECT_EQ(applied.min_cleanable_dirty_ratio, 0);
  EXPECT_EQ(applied.min_insync_replicas, 1);
}

TEST(CopiedSettings, an_empty_policy_and_missing_timestamp_limits_mean_no_limit) {
  const std::vector<Config> configs = {{.name = "cleanup.policy", .value = ""},
                                       {.name = "retention.ms", .value = "5"}};
  std::set<std::string> notes;
  const auto settings = settings::resolve({.timestamp_after_max_ms = 1}, copied_settings(configs, notes));
  EXPECT_EQ(settings.retention_ms, -1);
  EXPECT_EQ(settings.timestamp_after_max_ms, INT64_MAX);
}

}  // namespace
}  // namespace esc::mirror
