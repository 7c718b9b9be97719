// A renamed key has the same effect under its standard name and its old name.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "../../src/app/config_key.h"
#include "esc/migration/setting_names.h"

namespace esc::app {
namespace {

using migration::standard_setting_name;
using migration::stored_setting_name;

static_assert(standard_setting_name("groups") == "raft_groups");
static_assert(standard_setting_name("raft_groups") == "raft_groups");
static_assert(stored_setting_name("kafka.authorization") == "kafka.rights");
static_assert(stored_setting_name("log.level") == "log.level");

Result<Config> config_from_toml(const std::string& text) {
  Config config;
  if (Status status = apply_config_text(config, text, "escd.toml"); !status)
    return std::unexpected(status.error());
  return config;
}

std::string error_from_toml(const std::string& text) {
  const auto config = config_from_toml(text);
  return config ? "" : config.error().message;
}

auto command_with(std::vector<const char*> options) {
  options.insert(options.begin(), {"escd", "--data", "/data"});
  return parse_command_line(static_cast<int>(options.size()), options.data());
}

Config config_from_options(const std::vector<const char*>& options) {
  return load_config(command_with(options).value().sources).value();
}

// Returns a valid TOML value that is not the default of `key`.
std::string changed_value(const ConfigKey& key) {
  if (key.type.kind == Kind::boolean) return "true";
  return key.type.kind == Kind::choice ? toml_quoted(key.type.choices.back()) : "'7'";
}

TEST(ConfigAlias, a_file_accepts_either_name_and_rejects_conflicting_values) {
  for (const ConfigKey& key : config_keys()) {
    const std::string standard(key.name);
    const std::string old(stored_setting_name(key.name));
    EXPECT_EQ(standard_setting_name(key.name), key.name);
    if (old == standard) continue;
    SCOPED_TRACE(standard);
    const std::string value = " = " + changed_value(key) + "\n";
    const std::string expected = format_config(config_from_toml(standard + value).value());
    EXPECT_NE(expected, format_config(Config()));
    for (const std::string& text : {old + value, old + value + standard + value, expected})
      EXPECT_EQ(format_config(config_from_toml(text).value()), expected);
    const std::string error = error_from_toml(old + value + standard + " = " + print_key(Config(), key));
    EXPECT_TRUE(
        error.ends_with(standard + " and its old name " + old + " have different values; remove one of them"))
        << error;
  }
}

TEST(ConfigAlias, values_are_compared_after_parsing) {
  EXPECT_EQ(error_from_toml("groups = '4'\nraft_groups = 4\n[kafka]\nrights = 'ON'\nauthorization = 'on'"),
            "");
}

TEST(ConfigAlias, a_later_source_overrides_the_other_name) {
  const std::string path = testing::TempDir() + "alias-" + std::to_string(::getpid()) + ".toml";
  std::ofstream(path) << "groups = 5\ntuning.batch.events_max = 9\n";
  for (const char* source : {"--profile", "--config"}) {
    EXPECT_EQ(config_from_options({source, path.c_str()}).groups, 5u);
    EXPECT_EQ(config_from_options({source, path.c_str()}).tuning.batch.events_max, 9u);
    EXPECT_EQ(config_from_options({source, path.c_str(), "--set", "raft_groups=6"}).groups, 6u);
  }
  std::filesystem::remove(path);
  EXPECT_EQ(config_from_options({"--set", "raft_groups=6", "--set", "groups=7"}).groups, 7u);
}

TEST(ConfigAlias, only_the_standard_flag_exists) {
  EXPECT_EQ(config_from_options({"--raft-groups", "4"}).groups, 4u);
  EXPECT_TRUE(command_with({"--groups", "4"}).error().text.contains("--groups"));
}

TEST(ConfigAlias, a_listener_accepts_either_name_and_rejects_conflicting_values) {
  const std::string entry = "[[kafka.listeners]]\nname = 'a'\nlisten = '127.0.0.1:9093'\n";
  for (const std::string name : {"login", "require_authentication"}) {
    const Config config = config_from_toml(entry + name + " = true").value();
    EXPECT_TRUE(config.kafka.listeners.at(0).login);
    EXPECT_EQ(parse_listeners("a=127.0.0.1:9093/" + name).value(), config.kafka.listeners);
    EXPECT_TRUE(format_config(config).contains("tls = false, require_authentication = true }"));
    EXPECT_FALSE(config_from_toml(entry + name + " = false").value().kafka.listeners.at(0).login);
  }
  EXPECT_EQ(error_from_toml(entry + "login = true\nrequire_authentication = true"), "");
  EXPECT_TRUE(error_from_toml(entry + "login = false\nrequire_authentication = true")
                  .contains("require_authentication and its old name login have different values"));
}

TEST(ConfigAlias, printed_keys_have_the_standard_name) {
  const std::string text = format_config(Config(), {{"kafka.authorization", "kafka.authorization", "on"}});
  EXPECT_TRUE(text.contains("\nraft_groups = 0\n"));
  EXPECT_TRUE(
      text.contains("show kafka.authorization); the static value is \"off\".\nauthorization = \"on\"\n"));
}

TEST(ConfigAlias, a_dynamic_setting_in_the_file_is_recognized_under_either_name) {
  for (const char* name : {"kafka.cut_off", "kafka.when_isolated"})
    EXPECT_TRUE(unknown_key_message(name).contains("esctl config set kafka.when_isolated="));
}

}  // namespace
}  // namespace esc::app
