// The rules that hold for every row of the tables, and the precedence of the sources.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "esc/migration/setting_names.h"
#include "esc/settings/change.h"
#include "esc/settings/policy.h"
#include "esc/settings/resolve.h"
#include "esc/settings/value.h"

namespace esc::settings {
namespace {

using Names = std::set<std::string_view>;

template <class Values>
void check_rows(std::span<const Key<Values>> keys, const Key<Values>* (*find)(std::string_view)) {
  for (const Key<Values>& key : keys) {
    SCOPED_TRACE(key.name);
    EXPECT_EQ(find(migration::stored_setting_name(key.name)), &key) << "The name is used twice.";
    EXPECT_FALSE(key.help.empty());
    EXPECT_EQ(key.has_effect, key.field.number || key.field.text);
    EXPECT_TRUE(!key.file_type || !key.file_key.empty());
    Values values;
    // A replication factor can be absent, but it cannot be set to 0.
    if ((key.has_effect || key.default_text) && key.name != kReplicationFactorKey) {
      EXPECT_TRUE(set_value(key, values, value_of(key, Values())));
    }
    for (const auto& [value, meaning] : key.special_values)
      EXPECT_TRUE(value.empty() || set_value(key, values, value)) << meaning;
    if (!key.type.is_integer() || !key.has_effect || key.field.set_text) continue;
    for (const std::int64_t limit : {key.type.min, key.type.max}) {
      EXPECT_TRUE(set_value(key, values, std::to_string(limit)));
      EXPECT_EQ(value_of(key, values), std::to_string(limit)) << "The field is too small.";
    }
    EXPECT_FALSE(set_value(key, values, std::to_string(key.type.min - 1)));
  }
}

TEST(Definitions, accept_their_defaults_special_values_and_limits) {
  check_rows(topic_keys(), find_topic_key);
  check_rows(group_keys(), find_group_key);
  check_rows(node_keys(), find_node_key);
}

Names node_keys_with(bool Definition::* property) {
  Names names;
  for (const NodeKey& key : node_keys()) {
    if (key.*property) names.insert(key.name);
  }
  return names;
}

TEST(Definitions, mark_the_settings_that_protect_data) {
  EXPECT_EQ(node_keys_with(&Definition::decides_access),
            (Names{"kafka.authorization", "kafka.when_isolated", "kafka.administrators", "audit.log",
                   "audit.topic", "peer.tls"}));
  EXPECT_EQ(node_keys_with(&Definition::decides_cleanup),
            (Names{"log.cleanup.policy", "log.retention.ms", "log.retention.bytes",
                   "log.cleaner.delete.retention.ms", "log.cleaner.min.compaction.lag.ms",
                   "tuning.consumer_groups.offsets_retention_ms", "tuning.transactions.id_expiration_ms",
                   "tuning.transactions.state_bytes_max"}));
  for (const NodeKey& key : node_keys()) {
    EXPECT_TRUE(!key.decides_access || (key.scope == Scope::cluster && key.survives_replacement)) << key.name;
    EXPECT_TRUE(!key.decides_cleanup || is_policy(key)) << key.name;
  }
}

TEST(NodeSettings, are_stored_under_one_name_only) {
  EXPECT_TRUE(change_node({}, {}, {}, {{.key = "kafka.rights", .value = "on"}}, false));
  EXPECT_FALSE(change_node({}, {}, {}, {{.key = "kafka.authorization", .value = "on"}}, false));
}

TEST(NodeSettings, booleans_are_case_insensitive) {
  EXPECT_EQ(change_node({}, {}, {}, {{.key = "auto.create.topics.enable", .value = " False"}}, false),
            (Overrides{{"auto.create.topics.enable", "false"}}));
  EXPECT_EQ(change_group({}, {}, {{.key = "console.muted", .value = "TRUE"}}, false),
            (Overrides{{"console.muted", "true"}}));
}

TEST(NodeSettings, replacing_all_keeps_access_and_the_replication_factor) {
  const Overrides kept = {
      {"kafka.rights", "on"}, {"kafka.cut_off", "serve"}, {"default.replication.factor", "3"}};
  Overrides before = kept;
  before.emplace_back("num.partitions", "7");
  EXPECT_EQ(change_node({}, {}, before, {}, true), kept);
}

// Each of the three sources either lacks the setting or has one of the values.
void check_sources(const NodeKey& key, std::initializer_list<std::string_view> values) {
  std::vector<Overrides> choices(1);
  for (const std::string_view value : values)
    choices.push_back({{std::string(migration::stored_setting_name(key.name)), std::string(value)}});
  const std::size_t count = choices.size();
  for (std::size_t i = 0; i < count * count * count; ++i) {
    const NodeSettings of_file = resolve(NodeSettings(), {{}, choices[i % count]});
    const DynamicSettings dynamic = {choices[i / count % count], choices[i / count / count]};
    const Overrides& first = dynamic.of_node.empty() ? dynamic.of_cluster : dynamic.of_node;
    const bool applies = !first.empty() && !is_below_file(of_file, key, first[0].second);
    const std::string expected = applies ? first[0].second : value_of(key, of_file);
    EXPECT_EQ(value_of(key, resolve(of_file, dynamic)), expected) << key.name << ", case " << i;
    const std::vector<Setting> described = describe_node(of_file, {}, dynamic);
    EXPECT_EQ(std::ranges::find(described, key.name, &Setting::key)->layers.front().value, expected)
        << key.name << ", case " << i;
  }
}

TEST(NodeSettings, the_described_value_is_the_effective_value) {
  check_sources(*find_node_key("log.retention.ms"), {"-1", "1000", "604800000"});
  check_sources(*find_node_key("log.level"), {"error", "info", "debug"});
  check_sources(*find_node_key("kafka.rights"), {"off", "observe", "on"});
  check_sources(*find_node_key("peer.tls"), {"off", "prefer", "require"});
}

TEST(NodeSettings, a_dynamic_value_does_not_weaken_the_authorization_of_the_file) {
  const NodeSettings of_file{.authorization = AuthorizationMode::observe, .topic_defaults = {}};
  EXPECT_EQ(resolve(of_file, {{}, {{"kafka.rights", "off"}}}).authorization, AuthorizationMode::observe);
  EXPECT_EQ(resolve(of_file, {{}, {{"kafka.rights", "on"}}}).authorization, AuthorizationMode::on);
}

}  // namespace
}  // namespace esc::settings
