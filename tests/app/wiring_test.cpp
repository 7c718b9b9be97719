// Every key reaches the code that uses it. The product's tables of keys generate these tests, so a new key
// fails until it has a check.
#include <gtest/gtest.h>

#include <algorithm>
#include <exception>
#include <type_traits>

#include "../../src/app/config_key.h"
#include "esc/catalog/node_settings.h"
#include "wiring_check.h"

namespace esc::app::test {
namespace {

using KeyNames = std::vector<std::string>;

// The keys of a table of the product, and the keys that have checks: a test runs for each of either.
struct KeyTable {
  KeyNames keys;
  std::vector<WiringCheck> checks;
  const char* place;  // of the checks

  [[nodiscard]] KeyNames all() const {
    KeyNames names = keys;
    for (const WiringCheck& check : checks) {
      if (std::ranges::count(names, check.key) == 0) names.emplace_back(check.key);
    }
    return names;
  }

  // Null after a test failure.
  [[nodiscard]] const WiringCheck* check_of(const std::string& key) const {
    const auto count = std::ranges::count(checks, key, &WiringCheck::key);
    if (std::ranges::count(keys, key) == 0) {
      ADD_FAILURE() << "The key " << key << " does not exist. Remove or rename its check in " << place << ".";
    } else if (count == 0) {
      ADD_FAILURE() << "The key " << key << " has no check. Add one to " << place << ":\n  {\"" << key
                    << "\", \"a value that is not the default\", that value in the unit of the component, "
                       "ESC_OBSERVE(the value in the component of `node` that uses it, or its effect)}";
    } else if (count > 1) {
      ADD_FAILURE() << "The key " << key << " has several checks in " << place << ". Merge them.";
    } else {
      return &*std::ranges::find(checks, key, &WiringCheck::key);
    }
    return nullptr;
  }
};

// The settings without an effect need no check, and the topic defaults share those of the topic settings.
template <class Values>
KeyNames names_in(std::span<const settings::Key<Values>> keys) {
  KeyNames names;
  for (const auto& key : keys) {
    const bool is_topic_default =
        std::is_same_v<Values, settings::NodeSettings> && key.scope == settings::Scope::topic;
    if (key.has_effect && !is_topic_default) names.emplace_back(key.name);
  }
  return names;
}

const KeyTable& config_table() {
  static const KeyTable table{names_in(config_keys()), config_checks(), "tests/app/config_checks.cpp"};
  return table;
}

const KeyTable& node_table() {
  static const KeyTable table{names_in(settings::node_keys()), node_setting_checks(),
                              "node_setting_checks() in tests/app/setting_checks.cpp"};
  return table;
}

const KeyTable& consumer_group_table() {
  static const KeyTable table{names_in(settings::group_keys()), consumer_group_setting_checks(),
                              "consumer_group_setting_checks() in tests/app/setting_checks.cpp"};
  return table;
}

const KeyTable& topic_table() {
  static const KeyTable table{names_in(settings::topic_keys()), topic_setting_checks(),
                              "topic_setting_checks() in tests/app/setting_checks.cpp"};
  return table;
}

std::string observation(const WiringCheck& check, TestNode& node) {
  try {
    return check.observe(node).text;
  } catch (const std::exception& error) {
    return std::string("error: ") + error.what();
  }
}

constexpr const char* kProvesNothing =
    "The check observes the expected value without the key, too. Either the key is not passed on, or the "
    "check needs another value.";

// Changes the setting on a running node, as kafka-configs does.
void check_setting(const KeyTable& table, std::int8_t resource_type, const std::string& key) {
  const WiringCheck* const check = table.check_of(key);
  if (check == nullptr) return;
  Sandbox sandbox;
  TestNode node(sandbox, load_settings(sandbox, {}));
  alter_settings(node, resource_type, check->context);
  EXPECT_NE(check->observe(node).text, check->expected.text) << kProvesNothing;

  alter_settings(node, resource_type, {{key, check->value}});
  // Some settings take effect through another entry of the Raft log, after the response.
  (void)node.run_until([&] { return check->observe(node).text == check->expected.text; });
  EXPECT_EQ(check->observe(node).text, check->expected.text) << key << " = " << check->value;
}

std::string test_name(const testing::TestParamInfo<std::string>& info) {
  std::string name = info.param;
  std::ranges::replace(name, '.', '_');
  return name;
}

struct ConfigKeyWiring : testing::TestWithParam<std::string> {};
struct NodeSettingWiring : testing::TestWithParam<std::string> {};
struct ConsumerGroupSettingWiring : testing::TestWithParam<std::string> {};
struct TopicSettingWiring : testing::TestWithParam<std::string> {};

TEST_P(ConfigKeyWiring, reaches_its_component) {
  const std::string& key = GetParam();
  const WiringCheck* const check = config_table().check_of(key);
  if (check == nullptr) return;
  {
    Sandbox sandbox;
    write_config_files(sandbox);
    TestNode without(sandbox, load_settings(sandbox, check->context));
    EXPECT_NE(observation(*check, without), sandbox.expand(check->expected.text)) << kProvesNothing;
  }
  Sandbox sandbox;
  write_config_files(sandbox);
  Settings settings = check->context;
  settings[key] = check->value;
  const Result<Config> from_file = load_settings(sandbox, settings);
  ASSERT_TRUE(from_file) << from_file.error().message;
  const ConfigKey& row = *std::ranges::find(config_keys(), key, &ConfigKey::name);
  EXPECT_NE(print_key(*from_file, row), print_key(Config(), row)) << "The check must not use the default.";

  const Result<Config> from_option = load_settings(sandbox, check->context, {{key, check->value}});
  ASSERT_TRUE(from_option) << from_option.error().message;
  for (const ConfigKey& each : config_keys()) {
    EXPECT_EQ(print_key(*from_option, each), print_key(*from_file, each))
        << each.name << " depends on whether --set or the file sets " << key;
  }

  TestNode node(sandbox, from_file);
  EXPECT_EQ(observation(*check, node), sandbox.expand(check->expected.text)) << key << " = " << check->value;
}

TEST(ConfigKeys, include_every_key_that_a_dynamic_setting_overrides) {
  const auto check = [](const settings::Definition& key) {
    if (key.file_key.empty()) return;
    const ConfigKey* const in_file = find_config_key(key.file_key);
    EXPECT_TRUE(in_file != nullptr && in_file->file_key == key.file_key)
        << "Add dynamic_key(\"" << key.file_key << "\") at its place in the table of configuration keys.";
  };
  std::ranges::for_each(settings::node_keys(), check);
  std::ranges::for_each(settings::group_keys(), check);
}

TEST_P(NodeSettingWiring, reaches_its_component) {
  check_setting(node_table(), catalog::kResourceBroker, GetParam());
}

TEST_P(ConsumerGroupSettingWiring, reaches_its_component) {
  check_setting(consumer_group_table(), catalog::kResourceGroup, GetParam());
}

TEST_P(TopicSettingWiring, reaches_its_component) {
  check_setting(topic_table(), catalog::kResourceTopic, GetParam());
}

INSTANTIATE_TEST_SUITE_P(, ConfigKeyWiring, testing::ValuesIn(config_table().all()), test_name);
INSTANTIATE_TEST_SUITE_P(, NodeSettingWiring, testing::ValuesIn(node_table().all()), test_name);
INSTANTIATE_TEST_SUITE_P(, ConsumerGroupSettingWiring, testing::ValuesIn(consumer_group_table().all()),
                         test_name);
INSTANTIATE_TEST_SUITE_P(, TopicSettingWiring, testing::ValuesIn(topic_table().all()), test_name);

}  // namespace
}  // namespace esc::app::test
