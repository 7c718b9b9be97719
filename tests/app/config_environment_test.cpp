// Every configuration key can be set by an environment variable.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "../../src/app/config_key.h"

namespace esc::app {
namespace {

Result<Config> load_with_variables(std::vector<const char*> variables,
                                   std::vector<const char*> options = {}) {
  options.insert(options.begin(), "escd");
  ConfigSources sources =
      parse_command_line(static_cast<int>(options.size()), options.data()).value().sources;
  variables.insert(variables.begin(), "ESCD_DATA_DIR=/data");
  variables.push_back(nullptr);
  add_environment(sources, variables.data());
  return load_config(sources);
}

TEST(ConfigEnvironment, each_key_has_its_own_variable) {
  std::set<std::string> names{"ESCD_CONFIG"};
  for (const ConfigKey& key : config_keys()) {
    const std::string entry = variable_name(key.name) + "=a=b";
    EXPECT_TRUE(names.insert(variable_name(key.name)).second) << key.name;
    const char* const environment[] = {"PATH=/bin", entry.c_str(), nullptr};
    ConfigSources sources;
    add_environment(sources, environment);
    ASSERT_EQ(sources.overrides.size(), 1U) << entry;
    EXPECT_EQ(sources.overrides[0].key, key.name);
    EXPECT_EQ(sources.overrides[0].value, "a=b");
  }
  EXPECT_EQ(variable_name("tuning.wal.bytes_max"), "ESCD_TUNING_WAL_BYTES_MAX");
}

TEST(ConfigEnvironment, a_variable_overrides_the_file_and_an_option_overrides_the_variable) {
  const std::string file = testing::TempDir() + "environment-" + std::to_string(::getpid()) + ".toml";
  std::ofstream(file) << "profile = 'ci'\n[node]\nid = 5\nname = 'file'\n[topics]\ndefault_partitions = 7\n"
                      << "[kafka]\nadvertise = 'file:1'\n";
  const std::string names_file = "ESCD_CONFIG=" + file;
  const auto config = load_with_variables({names_file.c_str(), "ESCD_NODE_ID=6", "ESCD_NODE_NAME=variable",
                                           "ESCD_PROFILE=throughput", "ESCD_KAFKA_ADVERTISE="},
                                          {"--node-id", "8"});
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->dynamic.default_partitions, 7U);
  EXPECT_EQ(config->node.name, "variable");
  EXPECT_EQ(config->profile, "throughput");
  EXPECT_FALSE(config->kafka.advertise);
  EXPECT_EQ(config->node.id, NodeId(8));
  EXPECT_EQ(load_with_variables({"ESCD_CONFIG=/missing"}, {"--config", file.c_str()}).value().node.name,
            "file");
  EXPECT_TRUE(load_with_variables({"ESCD_CONFIG="}));
  std::filesystem::remove(file);
}

TEST(ConfigEnvironment, an_error_names_the_variable_and_hides_a_secret) {
  EXPECT_TRUE(load_with_variables({"ESCD_TUNING_CORES=many"})
                  .error()
                  .message.starts_with("ESCD_TUNING_CORES (tuning.cores) = \"many\": invalid value"));
  const std::string long_secret = "ESCD_CLUSTER_SECRET=" + std::string(5000, 'q');
  EXPECT_FALSE(load_with_variables({long_secret.c_str()}).error().message.contains("qq"));
}

TEST(ConfigEnvironment, an_unknown_variable_causes_a_warning_unless_kubernetes_has_set_it) {
  const auto config =
      load_with_variables({"ESCD_KAFKA_ADVERTIZE=secret", "ESCD_OPTS=-v", "ESCD_SERVICE_HOST=10.0.0.1",
                           "ESCD_PORT=tcp://10.0.0.1:9092", "ESCD_PORT_9092_TCP_PORT=9092", "ESCD_"});
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config_warnings(*config),
            (std::vector<std::string>{
                "the environment variable ESCD_KAFKA_ADVERTIZE names no configuration key and is "
                "ignored; did you mean ESCD_KAFKA_ADVERTISE?",
                "the environment variable ESCD_OPTS names no configuration key and is ignored; "
                "see ENVIRONMENT in escd(8)"}));
}

}  // namespace
}  // namespace esc::app
