// The merge of policy values, and their way from a configuration file to the base values and back.
#include "esc/settings/policy.h"

#include <gtest/gtest.h>

#include <map>

#include "esc/settings/change.h"
#include "esc/settings/value.h"

namespace esc::settings {
namespace {

using Values = std::vector<std::string>;

// The merge of two values of a key must be the later one. Some values are valid only in a file.
const std::map<std::string_view, Values> kSaferValues = {
    {"audit.log", {"false", "true"}},
    {"audit.topic", {"false", "true"}},
    {"kafka.administrators", {"Group:a;Group:b;Group:c", "Group:a;Group:c", "Group:c", ""}},
    {"kafka.authorization", {"off", "observe", "on"}},
    {"peer.tls", {"off", "prefer", "require"}},
    {"topics.auto_create", {"true", "false"}},
    {"topics.default_partitions", {"1", "9", "10"}},
    {"topics.max_message_bytes", {"9000", "1048576", "67108864"}},
    {"topics.retention_bytes", {"9000000", "10000000000", "-1"}},
    {"topics.retention_ms", {"9000", "604800000", "31536000000", "-1"}},
    {"topics.segment_bytes", {"1048576", "9000000", "1073741824"}},
    {"tuning.consumer_groups.groups_max", {"9", "10000", "1000000"}},
    {"tuning.consumer_groups.heartbeat_interval_ms", {"10", "5000", "60000"}},
    {"tuning.consumer_groups.initial_rebalance_delay_ms", {"0", "3000", "10000"}},
    {"tuning.consumer_groups.members_max", {"9", "1000", "100000"}},
    {"tuning.consumer_groups.offsets_retention_ms", {"9000", "604800000", "31536000000"}},
    {"tuning.consumer_groups.session_timeout_max_ms", {"9000", "1800000", "86400000"}},
    {"tuning.consumer_groups.session_timeout_min_ms", {"10000", "6000", "1"}},
    {"tuning.consumer_groups.session_timeout_ms", {"9000", "45000", "86400000"}},
    {"tuning.consumer_groups.state_bytes_max", {"9000000", "33554432", "134217728"}},
    {"tuning.limits.partitions_max", {"9", "100000", "1000000"}},
    {"tuning.limits.topics_max", {"9", "10000", "1000000"}},
    {"tuning.transactions.id_expiration_ms", {"9000", "604800000", "31536000000"}},
    {"tuning.transactions.state_bytes_max", {"65536", "9000000", "67108864"}},
    {"tuning.transactions.timeout_max_ms", {"9000", "3600000", "2147483647"}},
};

void check_laws(const NodeKey& key, const Values& values) {
  SCOPED_TRACE(key.name);
  const auto merge = [&key](const std::string& a, const std::string& b) { return merged(key, a, b).value(); };
  for (const std::string& a : values) {
    EXPECT_EQ(merge(a, a), a);
    for (const std::string& b : values) {
      EXPECT_EQ(merge(a, b), merge(b, a));
      for (const std::string& c : values) EXPECT_EQ(merge(merge(a, b), c), merge(a, merge(b, c)));
    }
  }
}

TEST(PolicyMerge, has_an_expected_direction_for_each_key_with_a_base_value) {
  for (const NodeKey& key : node_keys())
    EXPECT_EQ(kSaferValues.contains(key.file_key), has_base_value(key)) << key.name << " in kSaferValues";
}

TEST(PolicyMerge, returns_the_safer_value) {
  for (const auto& [name, values] : kSaferValues) {
    for (std::size_t a = 0; a < values.size(); ++a) {
      for (std::size_t b = 0; b < values.size(); ++b)
        EXPECT_EQ(merged(*find_overriding_key(name), values[a], values[b]), values[std::max(a, b)]) << name;
    }
  }
}

TEST(PolicyMerge, is_commutative_associative_and_idempotent) {
  for (const auto& [name, values] : kSaferValues) check_laws(*find_overriding_key(name), values);
}

TEST(PolicyMerge, keeps_only_the_administrators_that_both_lists_have) {
  const NodeKey& key = *find_node_key("kafka.administrators");
  EXPECT_EQ(merged(key, "Group:a;Group:b", "Group:b;Group:c"), "Group:b");
  EXPECT_EQ(merged(key, "Group:a", "Group:ab"), "");
  check_laws(key, {"", "Group:a", "Group:b", "Group:a;Group:b", "Group:a;Group:c", "Group:b;Group:c"});
}

TEST(PolicyMerge, fails_if_no_value_is_safer) {
  const NodeKey& key = *find_node_key("log.cleanup.policy");
  EXPECT_EQ(merged(key, "compact", "delete"), std::nullopt);
  EXPECT_EQ(merged(key, "compact", "compact"), "compact");
}

Overrides consumer_file(const char* heartbeat, const char* session, const char* min, const char* max) {
  return {{"tuning.consumer_groups.heartbeat_interval_ms", heartbeat},
          {"tuning.consumer_groups.session_timeout_ms", session},
          {"tuning.consumer_groups.session_timeout_min_ms", min},
          {"tuning.consumer_groups.session_timeout_max_ms", max}};
}

TEST(PolicyMerge, of_valid_files_is_a_valid_combination) {
  const std::vector<Overrides> files = {{},
                                        consumer_file("10", "1000", "1", "1000"),
                                        consumer_file("60000", "180000", "1800000", "1800000"),
                                        consumer_file("100", "86400000", "7000", "86400000")};
  for (std::size_t i = 0; i < files.size() * files.size(); ++i) {
    const Overrides& a = files[i / files.size()];
    const Overrides& b = files[i % files.size()];
    Overrides base;
    for (const NodeKey& key : node_keys()) {
      if (has_base_value(key))
        base.emplace_back(key.file_key, merged(key, file_value(key, a), file_value(key, b)).value());
    }
    const NodeSettings node = with_base_values({}, base);
    EXPECT_LE(node.consumer_groups.session_timeout_min_ms, node.consumer_groups.session_timeout_max_ms) << i;
    const ConsumerTimes& times = node.group_defaults.times;
    EXPECT_LE(3 * times.heartbeat_interval_ms, times.session_timeout_ms) << i;
    EXPECT_TRUE(change_node(node, {}, {}, {{.key = "num.partitions", .value = "2"}}, false)) << i;
  }
}

TEST(FileValues, survive_the_way_through_the_base_values) {
  for (const auto& [name, values] : kSaferValues) {
    for (const std::string& value : values) {
      const Overrides file = {{std::string(name), value}};
      EXPECT_EQ(file_values(with_base_values({}, file), {&name, 1}), file);
    }
  }
}

TEST(FileValues, have_a_default_only_if_the_file_writes_it) {
  NodeSettings node;
  node.connection_idle = kSecond;
  node.replication_factor = 5;
  EXPECT_EQ(file_values(node, {}), Overrides());
  const std::array<std::string_view, 2> written = {"log.level", "topics.retention_ms"};
  EXPECT_EQ(file_values(node, written), (Overrides{{"topics.retention_ms", "604800000"}}));
  node.topic_defaults.retention_ms = -1;
  EXPECT_EQ(file_values(node, {}), (Overrides{{"topics.retention_ms", "-1"}}));
}

TEST(BaseValues, replace_the_policy_of_a_file_unless_it_is_a_stricter_minimum) {
  NodeSettings file;
  file.topic_defaults.retention_ms = -1;
  file.authorization = AuthorizationMode::observe;
  file.connection_idle = kSecond;
  const NodeSettings node = with_base_values(file, {});
  EXPECT_EQ(node.topic_defaults.retention_ms, 604'800'000);
  EXPECT_EQ(node.authorization, AuthorizationMode::observe);
  EXPECT_EQ(node.connection_idle, kSecond);
  EXPECT_EQ(with_base_values(file, {{"kafka.authorization", "on"}}).authorization, AuthorizationMode::on);
}

}  // namespace
}  // namespace esc::settings
