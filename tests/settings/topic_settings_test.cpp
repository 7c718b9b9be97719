#include "esc/settings/topic_settings.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "esc/settings/change.h"
#include "esc/settings/resolve.h"

namespace esc::settings {
namespace {

Status apply_override(TopicSettings& settings, const std::string& key, const std::string& value) {
  return change_topic(settings, {}, {{.key = key, .value = value}}, false)
      .transform([&](const Overrides& overrides) { settings = resolve(settings, overrides); });
}

// Returns the effective value of each key.
Overrides describe(const TopicSettings& defaults, const Overrides& overrides = {}) {
  Overrides values;
  for (const Setting& setting : describe_topic(defaults, {{}, {}}, overrides, resolve(defaults, overrides)))
    values.emplace_back(setting.key, setting.layers.front().value);
  return values;
}

TEST(TopicSettings, a_known_number_is_taken_over) {
  TopicSettings settings;
  ASSERT_TRUE(apply_override(settings, "retention.ms", "60000").has_value());
  EXPECT_EQ(settings.retention_ms, 60000);
}

TEST(TopicSettings, an_unknown_key_is_refused_by_name) {
  TopicSettings settings;
  const Status status = apply_override(settings, "flash.messages", "1");
  ASSERT_FALSE(status.has_value());
  EXPECT_EQ(status.error().message, "flash.messages: unknown setting; did you mean flush.messages?");
  EXPECT_EQ(apply_override(settings, "x\xff", "1").error().message, "x\\xff: unknown setting");
}

TEST(TopicSettings, a_typo_gets_the_name_that_was_meant) {
  struct Case {
    const char* key;
    const char* meant;
  };
  for (const Case& known :
       {Case{"retention.sm", "retention.ms"}, Case{"retention_ms", "retention.ms"},
        Case{"retentionMs", "retention.ms"}, Case{"log.retention.ms", "retention.ms"},
        Case{"cleanup.polcy", "cleanup.policy"}, Case{"message.max.bytes", "max.message.bytes"}}) {
    TopicSettings settings;
    const std::string message = apply_override(settings, known.key, "1").error().message;
    EXPECT_TRUE(message.ends_with(std::string("did you mean ") + known.meant + "?")) << message;
  }
}

TEST(TopicSettings, what_only_another_server_knows_can_be_removed) {
  for (const char* key :
       {"message.format.version", "message.downconversion.enable", "message.timestamp.difference.max.ms",
        "confluent.value.schema.validation", "redpanda.remote.read", "diskless.enable"}) {
    EXPECT_TRUE(change_topic({}, {}, {{.operation = ConfigChange::Operation::remove, .key = key}}, false))
        << key;
    EXPECT_FALSE(change_topic({}, {}, {{.key = key, .value = "1"}}, false)) << key;
  }
}

TEST(TopicSettings, every_default_that_is_shown_can_be_set) {
  const TopicSettings defaults;
  std::vector<ConfigChange> all;
  for (const auto& [key, value] : describe(defaults)) all.push_back({.key = key, .value = value});
  const auto overrides = change_topic(defaults, {}, all, true);
  ASSERT_TRUE(overrides) << overrides.error().message;
  EXPECT_EQ(overrides->size(), all.size());
  EXPECT_EQ(describe(defaults, *overrides), describe(defaults));
}

TEST(TopicSettings, messages_are_as_large_as_the_node_takes) {
  TopicSettings defaults;
  defaults.message_bytes_limit = 32 << 20;
  const auto overrides =
      change_topic(defaults, {}, {{.key = "max.message.bytes", .value = "33554432"}}, false);
  ASSERT_TRUE(overrides) << overrides.error().message;
  EXPECT_EQ(resolve(defaults, *overrides).max_message_bytes, 32 << 20);
  defaults.message_bytes_limit = 8 << 20;
  EXPECT_EQ(resolve(defaults, *overrides).max_message_bytes, 8 << 20) << "the node takes less by now";
  const auto rejected =
      change_topic(defaults, {}, {{.key = "max.message.bytes", .value = "33554432"}}, false);
  EXPECT_NE(rejected.error().message.find("topics.max_message_bytes"), std::string::npos);
}

TEST(TopicSettings, topics_keep_the_defaults_under_which_they_were_created) {
  const TopicSettings defaults;
  EXPECT_EQ(resolve(defaults, Overrides()).timestamp_after_max_ms, std::numeric_limits<std::int64_t>::max());
  Overrides overrides;
  adopt_new_defaults(overrides);
  EXPECT_EQ(resolve(defaults, overrides).timestamp_after_max_ms, 3'600'000);
  const auto replaced = change_topic(defaults, overrides, {{.key = "retention.ms", .value = "1"}}, true);
  ASSERT_TRUE(replaced);
  EXPECT_EQ(resolve(defaults, *replaced).timestamp_after_max_ms, 3'600'000)
      << "also when all else is replaced";
  for (const auto& [key, value] : describe(defaults, overrides)) EXPECT_FALSE(key.starts_with("esc.")) << key;
}

TEST(TopicSettings, throttles_of_many_partitions_are_kept_up_to_a_limit) {
  std::string throttled;
  for (int partition = 0; partition < 10'000; ++partition)
    throttled += (partition > 0 ? "," : "") + std::to_string(partition) + ":1";
  const std::string key = "leader.replication.throttled.replicas";
  EXPECT_TRUE(change_topic({}, {}, {{.key = key, .value = throttled}}, false));
  std::string much = throttled;
  for (int i = 0; i < 4; ++i) much += "," + throttled;
  EXPECT_EQ(change_topic({}, {}, {{.key = key, .value = much}}, false).error().code, Errc::too_large);
  EXPECT_FALSE(change_topic({}, {}, {{.key = key, .value = "0-1"}}, false));
}

TEST(TopicSettings, an_unsupported_value_names_what_is_supported) {
  TopicSettings settings;
  const Status status = apply_override(settings, "cleanup.policy", "shred");
  ASSERT_FALSE(status.has_value());
  EXPECT_NE(status.error().message.find("delete"), std::string::npos);
  EXPECT_TRUE(apply_override(settings, "cleanup.policy", "delete").has_value());
}

TEST(TopicSettings, the_cleanup_policy_is_a_list_in_any_order) {
  struct Case {
    const char* value;
    bool deletes;
    bool compacts;
  };
  for (const Case& known : {Case{"delete", true, false}, Case{"compact", false, true},
                            Case{"compact,delete", true, true}, Case{"delete, compact", true, true}}) {
    TopicSettings settings;
    ASSERT_TRUE(apply_override(settings, "cleanup.policy", known.value)) << known.value;
    EXPECT_EQ(settings.cleanup_delete, known.deletes) << known.value;
    EXPECT_EQ(settings.cleanup_compact, known.compacts) << known.value;
  }
  TopicSettings settings;
  for (const char* value : {"", ",", "compact,", "compact,shred"})
    EXPECT_FALSE(apply_override(settings, "cleanup.policy", value)) << value;
}

TEST(TopicSettings, the_dirty_ratio_is_a_part_of_one) {
  TopicSettings settings;
  ASSERT_TRUE(apply_override(settings, "min.cleanable.dirty.ratio", "0.01"));
  EXPECT_EQ(settings.min_cleanable_dirty_ratio, 0.01);
  for (const char* value : {"", "-0.1", "1.5", "half", "nan", "0.5x"})
    EXPECT_FALSE(apply_override(settings, "min.cleanable.dirty.ratio", value)) << value;
}

TEST(TopicSettings, numbers_out_of_range_or_malformed_are_refused) {
  TopicSettings settings;
  for (const char* value : {"", "abc", "1x", "-2", "99999999999999999999"}) {
    EXPECT_FALSE(apply_override(settings, "retention.bytes", value).has_value()) << value;
  }
  EXPECT_FALSE(apply_override(settings, "max.message.bytes", "100000000").has_value());
}

TEST(TopicSettings, lags_that_contradict_each_other_are_refused) {
  const TopicSettings defaults;
  const Overrides before = {{"min.compaction.lag.ms", "5000"}};
  const auto rejected =
      change_topic(defaults, before, {{.key = "max.compaction.lag.ms", .value = "4999"}}, false);
  ASSERT_FALSE(rejected);
  EXPECT_NE(rejected.error().message.find("min.compaction.lag.ms = 5000"), std::string::npos);
  EXPECT_TRUE(change_topic(defaults, before, {{.key = "max.compaction.lag.ms", .value = "5000"}}, false));
  EXPECT_TRUE(change_topic(defaults, before, {{.key = "max.compaction.lag.ms", .value = "4999"}}, true));
}

TEST(TopicSettings, the_description_has_the_effective_values) {
  TopicSettings settings;
  settings.segment_bytes = 1 << 20;
  EXPECT_EQ(std::ranges::count(describe(settings), Overrides::value_type("segment.bytes", "1048576")), 1);
}

}  // namespace
}  // namespace esc::settings
