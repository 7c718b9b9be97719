// A renamed key has the same effect under its standard name and its released name.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "../../src/app/config_key.h"
#include "esc/base/setting_aliases.h"

namespace esc::app {
namespace {

static_assert(standard_setting_name("groups") == "raft_groups");
static_assert(standard_setting_name("raft_groups") == "raft_groups");
static_assert(released_setting_name("raft_groups") == "groups");
static_assert(released_setting_name("data_dir") == "data_dir");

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
  if (key.kind == KeyKind::boolean) return "true";
  return key.kind == KeyKind::choice ? toml_quoted(key.choices.back()) : "'7'";
}

TEST(ConfigAlias, a_file_accepts_either_name_and_rejects_conflicting_values) {
  for (const ConfigKey& key : config_keys()) {
    const std::string standard(key.path);
    const std::string released(released_setting_name(key.path));
    EXPECT_EQ(standard_setting_name(key.path), key.path);
    if (released == standard) continue;
    SCOPED_TRACE(standard);
    const std::string value = " = " + changed_value(key) + "\n";
    const std::string expected = format_config(config_from_toml(standard + value).value());
    EXPECT_NE(expected, format_config(Config()));
    for (const std::string& text : {released + value, released + value + standard + value, expected})
      EXPECT_EQ(format_config(config_from_toml(text).value()), expected);
    const std::string error = error_from_toml(released + value + standard + " = " + print_key(Config(), key));
    EXPECT_TRUE(error.ends_with(standard + " and its alias " + released +
                                " have different values; remove one of them"))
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

TEST(ConfigAlias, both_flags_work_and_the_help_lists_the_standard_one) {
  EXPECT_EQ(config_from_options({"--raft-groups", "4"}).groups, 4u);
  EXPECT_EQ(config_from_options({"--groups", "4"}).groups, 4u);
  EXPECT_EQ(config_from_options({"--groups", "4", "--raft-groups", "4"}).groups, 4u);
  EXPECT_FALSE(command_with({"--groups", "4", "--raft-groups", "5"}));
  const std::string help = command_with({"--help"}).error().text;
  EXPECT_TRUE(help.contains("--raft-groups"));
  EXPECT_FALSE(help.contains("--groups"));
}

TEST(ConfigAlias, a_listener_accepts_either_name_and_rejects_conflicting_values) {
  const std::string entry = "[[kafka.listeners]]\nname = 'a'\nlisten = '127.0.0.1:9093'\n";
  for (const std::string name : {"login", "require_authentication"}) {
    const Config config = config_from_toml(entry + name + " = true").value();
    EXPECT_TRUE(config.kafka.listeners.at(0).login);
    EXPECT_EQ(parse_listeners("a=127.0.0.1:9093/" + name).value(), config.kafka.listeners);
    EXPECT_TRUE(format_config(config).contains("tls = false, login = true }"));
    EXPECT_FALSE(config_from_toml(entry + name + " = false").value().kafka.listeners.at(0).login);
  }
  EXPECT_EQ(error_from_toml(entry + "login = true\nrequire_authentication = true"), "");
  EXPECT_TRUE(error_from_toml(entry + "login = false\nrequire_authentication = true")
                  .contains("require_authentication and its alias login have different values"));
}

TEST(ConfigAlias, printed_keys_have_the_released_name_and_comments_the_standard_name) {
  const std::string text = format_config(Config(), {{"kafka.rights", "kafka.rights", "on"}});
  EXPECT_TRUE(text.contains("# The standard name of this key is raft_groups.\ngroups = 0\n"));
  EXPECT_TRUE(text.contains("show kafka.authorization); the static value is \"off\".\nrights = \"on\"\n"));
}

TEST(ConfigAlias, suggestions_use_the_standard_name) {
  EXPECT_EQ(unknown_key_message("cluster.groups"), "unknown key; did you mean raft_groups?");
  for (const char* name : {"kafka.cut_off", "kafka.when_isolated"})
    EXPECT_TRUE(unknown_key_message(name).contains("esctl config set kafka.when_isolated="));
}

}  // namespace
}  // namespace esc::app
