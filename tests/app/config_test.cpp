#include "esc/app/config.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "../../src/app/config_key.h"
#include "../../src/app/config_value.h"
#include "esc/app/build_info.h"
#include "esc/obs/log.h"

namespace esc::app {
namespace {

bool contains(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

std::string refusal_of_text(std::string_view toml) {
  Config config;
  const auto status = apply_config_text(config, toml, "escd.toml");
  EXPECT_FALSE(status.has_value()) << toml;
  return status ? std::string() : status.error().message;
}

ConfigSources with(std::vector<Override> overrides) {
  overrides.push_back({.key = "data_dir", .value = "/tmp/x", .origin = "--data"});
  return {.overrides = std::move(overrides)};
}

std::string rejection_of(const ConfigSources& sources) {
  const auto config = load_config(sources);
  EXPECT_FALSE(config.has_value());
  return config ? std::string() : config.error().message;
}

class ConfigFile : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (std::filesystem::temp_directory_path() / "esc-config-XXXXXX").string();
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    directory_ = pattern;
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }
  std::string write(const std::string& name, const std::string& text) {
    const std::string path = directory_ + "/" + name;
    std::ofstream(path) << text;
    return path;
  }
  std::string directory_;
};

constexpr std::string_view kCluster = R"(
data_dir = "/srv/events"
[node]
id = 2
[cluster]
id = "prod-1"
secret = "0123456789abcdef"
[[cluster.nodes]]
id = 3
peer = "10.0.0.3:9192"
kafka = "10.0.0.3:9092"
[[cluster.nodes]]
id = 1
peer = "10.0.0.1:9192"
kafka = "10.0.0.1:9092"
[[cluster.nodes]]
id = 2
peer = "10.0.0.2:9192"
kafka = "10.0.0.2:9092"
)";
constexpr std::string_view kNodes =
    "1=10.0.0.1:9192/10.0.0.1:9092,2=10.0.0.2:9192/10.0.0.2:9092,3=10.0.0.3:9192/10.0.0.3:9092";

// A valid cluster, changed by some settings.
ConfigSources cluster_with(std::vector<Override> overrides) {
  std::vector<Override> all = {{"cluster.id", "prod-1", "--set"},
                               {"cluster.secret", "0123456789abcdef", "--set"},
                               {"cluster.nodes", std::string(kNodes), "--set"}};
  all.insert(all.end(), overrides.begin(), overrides.end());
  return with(std::move(all));
}

TEST(ConfigValue, addresses) {
  EXPECT_EQ(parse_host_port("127.0.0.1:9092").value(), (HostPort{"127.0.0.1", 9092}));
  EXPECT_EQ(parse_host_port("[::1]:0").value(), (HostPort{"::1", 0}));
  EXPECT_EQ(to_string(HostPort{"::1", 9092}), "[::1]:9092");
  for (const char* bad : {"localhost", ":9092", "a:b", "a:65536", "::1:9092", "a b:1", "a:-1", "a:"}) {
    EXPECT_FALSE(parse_host_port(bad).has_value()) << bad;
  }
}

TEST(ConfigText, sets_keys_of_every_kind) {
  Config config;
  const auto status = apply_config_text(config, R"(
data_dir = "/srv/events"
[node]
id = 7
[kafka]
listen = "0.0.0.0:19092"
advertise = "broker-1.example:19092"
[topics]
auto_create = false
retention_ms = "1h"
retention_bytes = "unlimited"
max_message_bytes = 2048
[tuning]
idle = "park"
cpu_list = "2-3"
[tuning.wal]
segment_bytes = "32MiB"
[log]
level = "debug"
)",
                                        "escd.toml");
  ASSERT_TRUE(status.has_value()) << status.error().message;
  EXPECT_EQ(config.data_dir, "/srv/events");
  EXPECT_EQ(config.node.id, NodeId(7));
  EXPECT_EQ(config.kafka.listen, (HostPort{"0.0.0.0", 19092}));
  EXPECT_EQ(config.kafka.advertise, (HostPort{"broker-1.example", 19092}));
  EXPECT_FALSE(config.dynamic.auto_create_topics);
  EXPECT_EQ(config.dynamic.topic_defaults.retention_ms, 3'600'000);
  EXPECT_EQ(config.dynamic.topic_defaults.retention_bytes, -1);
  EXPECT_EQ(config.dynamic.topic_defaults.max_message_bytes, 2048u);
  EXPECT_EQ(config.tuning.idle, topo::IdleStrategy::park);
  EXPECT_EQ(config.tuning.cpu_list.to_string(), "2,3");
  EXPECT_EQ(config.tuning.wal.segment_bytes, 32 * kMiB);
  EXPECT_EQ(config.dynamic.log_level, obs::LogLevel::debug);
}

TEST(ConfigText, values_as_people_type_them_equal_the_clean_ones) {
  const auto applied = [](const std::string& toml) {
    Config config;
    const Status status = apply_config_text(config, toml, "escd.toml");
    return status ? format_config(config) : status.error().message;
  };
  for (const auto& [typed, clean] : std::initializer_list<std::pair<const char*, const char*>>{
           {"topics.retention_ms = '14 Days'", "topics.retention_ms = '14d'"},
           {"topics.retention_ms = 'Unlimited'", "topics.retention_ms = -1"},
           {"tuning.batch.delay_us = '1 second'", "tuning.batch.delay_us = 1_000_000"},
           {"topics.segment_bytes = '128M '", "topics.segment_bytes = '128MiB'"},
           {"topics.default_partitions = '1200'", "topics.default_partitions = 1200"},
           {"topics.auto_create = 'FALSE'", "topics.auto_create = false"},
           {"log.level = 'DEBUG'", "log.level = 'debug'"},
           {"kafka.listen = ' a:1 '", "kafka.listen = 'a:1'"},
           {"cluster.nodes = [{id = '1', peer = 'a:1', kafka = 'a:2'}]", "cluster.nodes = '1=a:1/a:2'"}}) {
    EXPECT_EQ(applied(typed), applied(clean)) << typed;
    EXPECT_NE(applied(typed), applied("")) << typed;
  }
  std::string utf16 = "\xff\xfe";
  for (const char c : std::string_view("groups = 7\r\n")) utf16 += {c, '\0'};
  EXPECT_TRUE(contains(applied(utf16), "iconv -f UTF-16 -t UTF-8"));
  EXPECT_EQ(load_config(with({{"profile", "THROUGHPUT", "--set"}})).value().profile, "throughput");
}

TEST(ConfigText, a_rejection_says_why_a_likely_form_is_not_possible) {
  EXPECT_TRUE(contains(refusal_of_text("node.id = 0"), "0 means \"no node\""));
  EXPECT_TRUE(contains(refusal_of_text("cluster.nodes = '0=a:1/a:2'"), "0 means \"no node\""));
  EXPECT_TRUE(contains(refusal_of_text("DATA_DIR = '/x'"), "lower case: data_dir"));
  EXPECT_TRUE(contains(refusal_of_text("[Kafka]\nlogin = true"), "lower case: kafka"));
  EXPECT_TRUE(contains(refusal_of_text("kafka.cut_off = 'serve'"), "esctl config set kafka.when_isolated="));
}

TEST_F(ConfigFile, a_secret_keeps_hidden_bytes_and_gets_a_warning) {
  const std::string clean = "0123456789abcdef";
  for (const std::string& secret : {clean, clean + " ", "\xef\xbb\xbf" + clean}) {
    const Config config =
        load_config(with({{"cluster.id", "c", "--set"},
                          {"cluster.nodes", "1=a:1/a:2,2=b:1/b:2,3=c:1/c:2", "--set"},
                          {"cluster.secret_file", write("secret", secret + "\r\n\n"), "--set"}}))
            .value();
    EXPECT_EQ(config.cluster.secret, secret);
    EXPECT_EQ(config_warnings(config).size(), secret == clean ? 0u : 1u);
  }
}

TEST(ConfigText, unknown_keys_name_file_line_key_and_a_suggestion) {
  const std::string message = refusal_of_text("[tuning]\ncores = 2\ncroes = 3\n");
  EXPECT_TRUE(contains(message, "escd.toml:3: tuning.croes: unknown key; did you mean tuning.cores?"))
      << message;
}

TEST(ConfigText, wrong_types_name_the_value_and_what_is_accepted) {
  EXPECT_TRUE(
      contains(refusal_of_text("[tuning]\ncores = \"two\"\n"),
               "escd.toml:2: tuning.cores = \"two\": invalid value; accepted: an integer from 0 to 64"));
  EXPECT_TRUE(contains(refusal_of_text("[tuning]\ncores = 2.5\n"), "tuning.cores = 2.5: invalid value"));
  EXPECT_TRUE(contains(refusal_of_text("[topics]\nauto_create = 1\n"), "accepted: true, false"));
  EXPECT_TRUE(contains(refusal_of_text("data_dir = 5\n"), "data_dir = 5: not a quoted string"));
  EXPECT_TRUE(contains(refusal_of_text("[log]\nlevel = \"loud\"\n"),
                       "accepted: \"error\", \"warn\", \"info\", \"debug\""));
  EXPECT_TRUE(contains(refusal_of_text("tuning = 5\n"), "this is a section; write [tuning]"));
  EXPECT_TRUE(contains(refusal_of_text("[node.id]\nx = 1\n"), "node.id"));
}

TEST(ConfigText, values_out_of_range_name_the_range) {
  EXPECT_TRUE(
      contains(refusal_of_text("[tuning]\ncores = 65\n"), "out of range; accepted: an integer from 0 to 64"));
  EXPECT_TRUE(
      contains(refusal_of_text("[tuning.wal]\nsegment_bytes = \"1KiB\"\n"), "a size from 1MiB to 1GiB"));
  EXPECT_TRUE(contains(refusal_of_text("[tuning.wal]\nspare_segments = 17\n"), "an integer from 1 to 16"));
  EXPECT_TRUE(contains(refusal_of_text("[tuning.batch]\ndelay_us = -1\n"), "a duration from 0us to 1s"));
}

TEST(ConfigText, every_problem_is_reported_in_the_order_of_the_file) {
  const std::string message =
      refusal_of_text("[tuning]\ncores = 99\n[log]\nlevel = \"x\"\n[kafka]\nlisten = \"y\"\n");
  const auto first = message.find("escd.toml:2:");
  const auto second = message.find("escd.toml:4:");
  const auto third = message.find("escd.toml:6:");
  ASSERT_NE(third, std::string::npos) << message;
  EXPECT_LT(first, second);
  EXPECT_LT(second, third);
}

TEST(ConfigText, a_refused_text_changes_nothing) {
  Config config;
  EXPECT_FALSE(apply_config_text(config, "[tuning]\ncores = 3\nbad = 1\n", "x").has_value());
  EXPECT_EQ(config.tuning.cores, 0u);
}

TEST(ConfigText, broken_toml_names_the_line) {
  EXPECT_TRUE(contains(refusal_of_text("a = 1\nb = = 2\n"), "escd.toml:2: not valid TOML"));
  for (const std::string line : {"[.kafka]", "[[[kafka]]]", "[“kafka”]", "a = [}", "a = [1, }",
                                 "a = 1979-05-27Tx07:32:00", "a = zürich", "é = 1", "a = 1 。"})
    EXPECT_TRUE(contains(refusal_of_text("b = 1\n" + line + "\n"), "escd.toml:2: not valid TOML")) << line;
}

TEST(ConfigText, what_is_not_toml_comes_with_a_hint) {
  EXPECT_TRUE(
      contains(refusal_of_text("[admin] listen = \"10.0.0.1:9644\"\n"), "put [admin] on its own line"));
  EXPECT_TRUE(contains(refusal_of_text("[kafka]\nlisten = 127.0.0.1:9092\n"), "escd.toml:2:"));
  EXPECT_TRUE(contains(refusal_of_text("[kafka]\nlisten = 127.0.0.1:9092\n"), "strings must be quoted"));
}

TEST(ConfigLoad, defaults_need_only_a_data_directory) {
  const auto config = load_config(with({}));
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_EQ(config->wal_dir, "/tmp/x");
  EXPECT_EQ(config->kafka.listen, (HostPort{"127.0.0.1", 9092}));
  EXPECT_EQ(config->profile, "laptop");
  EXPECT_TRUE(contains(rejection_of({}), "data_dir is not set: pass --data DIR"));
}

TEST(ConfigLoad, every_built_in_profile_is_valid) {
  for (const auto name : builtin_profile_names()) {
    auto sources = with({});
    sources.profile = std::string(name);
    const auto config = load_config(sources);
    ASSERT_TRUE(config.has_value()) << name << ": " << config.error().message;
    EXPECT_EQ(config->profile, name);
  }
  EXPECT_EQ(builtin_profile_names().size(), 4u);
}

TEST(ConfigLoad, an_unknown_profile_lists_the_known_ones) {
  auto sources = with({});
  sources.profile = "fast";
  EXPECT_TRUE(contains(rejection_of(sources), "accepted: laptop, ci, throughput, latency, or a path"));
}

TEST_F(ConfigFile, command_line_beats_file_beats_profile) {
  const std::string path = write(
      "escd.toml", "profile = \"latency\"\ndata_dir = \"/a\"\n[tuning]\nidle = \"park\"\npin = \"prefer\"\n");
  const auto plain = load_config({.config_file = path});
  ASSERT_TRUE(plain.has_value()) << plain.error().message;
  EXPECT_EQ(plain->profile, "latency");
  EXPECT_EQ(plain->tuning.idle, topo::IdleStrategy::park);  // the file over the profile
  EXPECT_EQ(plain->tuning.wal.spare_segments, 3u);          // the profile over the default
  const auto overridden =
      load_config({.config_file = path,
                   .profile = "throughput",
                   .overrides = {{"data_dir", "/b", "--data"}, {"tuning.idle", "adaptive", "--idle"}}});
  ASSERT_TRUE(overridden.has_value()) << overridden.error().message;
  EXPECT_EQ(overridden->profile, "throughput");
  EXPECT_EQ(overridden->data_dir, "/b");
  EXPECT_EQ(overridden->tuning.idle, topo::IdleStrategy::adaptive);
  EXPECT_EQ(overridden->tuning.wal.depth, 4u);
}

TEST_F(ConfigFile, a_profile_may_be_a_file_but_may_only_tune) {
  auto sources = with({});
  sources.profile = write("mine.toml", "[tuning]\ncores = 1\n");
  ASSERT_TRUE(load_config(sources).has_value());
  sources.profile = write("sneaky.toml", "[kafka]\nlisten = \"0.0.0.0:1\"\n");
  EXPECT_TRUE(contains(rejection_of(sources), "kafka.listen cannot be set by a profile"));
}

TEST_F(ConfigFile, a_directory_in_its_place_is_named) {
  EXPECT_TRUE(contains(rejection_of({.config_file = directory_}), "Is a directory"));
  EXPECT_TRUE(contains(rejection_of({.profile = directory_ + "/"}), "Is a directory"));
}

TEST_F(ConfigFile, a_missing_file_is_named) {
  EXPECT_TRUE(contains(rejection_of({.config_file = directory_ + "/none.toml"}),
                       "none.toml cannot be read: No such file"));
}

TEST(ConfigLoad, overrides_name_the_option) {
  EXPECT_TRUE(
      contains(rejection_of(with({{"tuning.cores", "many", "--cores"}})),
               "--cores (tuning.cores) = \"many\": invalid value; accepted: an integer from 0 to 64"));
  EXPECT_TRUE(contains(rejection_of(with({{"tuning.coers", "1", "--set"}})), "did you mean tuning.cores?"));
}

TEST(ConfigLoad, memory_that_does_not_add_up_is_refused_with_the_arithmetic) {
  const std::string message = rejection_of(with({{"tuning.memory.fetch_bytes", "64MiB", "--set"}}));
  EXPECT_TRUE(contains(
      message, "24MiB + receive buffers 64 x 64KiB + request_bytes 16MiB + fetch_bytes 64MiB = 108MiB"))
      << message;
  EXPECT_TRUE(contains(message, "more than budget_bytes 64MiB")) << message;
}

TEST(ConfigLoad, impossible_combinations_are_refused) {
  EXPECT_TRUE(
      contains(rejection_of(with({{"kafka.listen", "0.0.0.0:9092", "--kafka"}})), "set kafka.advertise"));
  EXPECT_TRUE(contains(rejection_of(with({{"topics.segment_bytes", "1MiB", "--set"},
                                          {"topics.max_message_bytes", "2MiB", "--set"}})),
                       "must fit in topics.segment_bytes"));
  EXPECT_TRUE(contains(rejection_of(with({{"tuning.wal.bytes_max", "16MiB", "--set"}})),
                       "tuning.wal.bytes_max = 16MiB"));
  EXPECT_TRUE(
      contains(rejection_of(with({{"tuning.wal.segment_bytes", "16777217", "--set"}})), "use 16781312"));
  EXPECT_TRUE(contains(rejection_of(with({{"tuning.memory.receive_buffer_count", "100", "--set"}})),
                       "use 64 or 128"));
  EXPECT_TRUE(
      contains(rejection_of(with({{"tuning.idle", "spin", "--idle"}, {"tuning.pin", "off", "--pin"}})),
               "needs a dedicated CPU"));
  EXPECT_TRUE(
      contains(rejection_of(with({{"tuning.cpu_list", "1", "--set"}, {"tuning.cores", "2", "--cores"}})),
               "names only 1"));
}

TEST(ConfigLoad, long_messages_need_one_setting_only) {
  for (const auto name : builtin_profile_names()) {
    auto sources = with({{"topics.max_message_bytes", "64MiB", "--set"}});
    sources.profile = std::string(name);
    EXPECT_TRUE(load_config(sources).has_value()) << name;
  }
}

TEST(ConfigFormat, the_printed_configuration_loads_to_itself) {
  for (const auto name : builtin_profile_names()) {
    auto sources = cluster_with(
        {{"kafka.advertise", "10.0.0.1:9092", "--advertise"}, {"node.name", "a \"b\" \\ c", "--set"}});
    sources.profile = std::string(name);
    const Config config = load_config(sources).value();
    const std::string text = format_config(config);
    Config again;
    const auto status = apply_config_text(again, text, "printed");
    ASSERT_TRUE(status.has_value()) << status.error().message;
    EXPECT_EQ(format_config(again), text);
  }
}

TEST(ConfigFormat, what_was_changed_while_the_node_ran_is_in_effect) {
  const Config config = load_config(with({{"topics.default_partitions", "3", "--set"}})).value();
  const std::string text =
      format_config(config, {{.key = "topics.default_partitions", .name = "num.partitions", .value = "7"}});
  EXPECT_TRUE(contains(text, "\ndefault_partitions = 7\n")) << text;
  EXPECT_TRUE(contains(text, "num.partitions); the static value is 3.\n")) << text;
}

// The defaults in config.h and the laptop profile say the same in two places; this keeps them together.
TEST(ConfigFormat, defaults_are_shown_without_a_data_directory) {
  const auto shown = load_config({.only_shown = true});
  ASSERT_TRUE(shown.has_value()) << shown.error().message;
  EXPECT_EQ(shown->data_dir, "");
  EXPECT_FALSE(load_config({}).has_value());
}

TEST(ConfigFormat, defaults_lie_within_their_own_ranges) {
  Config config;
  for (const ConfigKey& key : config_keys()) {
    EXPECT_TRUE(!key.type.is_integer() || key.type.accepts(key.field.number(config))) << key.name;
    EXPECT_TRUE(key.type.choices.empty() || key.field.number(config) < std::ssize(key.type.choices))
        << key.name;
    EXPECT_FALSE(key.help.empty()) << key.name;
  }
}

TEST_F(ConfigFile, a_cluster_lists_its_nodes_and_serves_clients_at_its_own_address) {
  const auto config = load_config({.config_file = write("escd.toml", std::string(kCluster))});
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_TRUE(config->cluster.configured());
  ASSERT_EQ(config->cluster.nodes.size(), 3u);
  EXPECT_EQ(config->cluster.nodes[0].id, NodeId(1));  // in order
  EXPECT_EQ(config->cluster.nodes[2].peer, (HostPort{"10.0.0.3", 9192}));
  EXPECT_EQ(config->kafka.listen, (HostPort{"10.0.0.2", 9092}));
  EXPECT_TRUE(config_warnings(*config).empty());
}

TEST(ConfigCluster, without_any_of_its_keys_the_node_is_single) {
  const auto config = load_config(with({}));
  ASSERT_TRUE(config.has_value());
  EXPECT_FALSE(config->cluster.configured());
  EXPECT_TRUE(config_warnings(*config).empty());
}

TEST(ConfigCluster, nodes_in_one_line_equal_nodes_in_tables) {
  Config tables;
  ASSERT_TRUE(apply_config_text(tables, kCluster, "x").has_value());
  const auto line = load_config(cluster_with({{"node.id", "2", "--node-id"}}));
  ASSERT_TRUE(line.has_value()) << line.error().message;
  EXPECT_EQ(tables.cluster.nodes, line->cluster.nodes);
}

TEST(ConfigCluster, what_is_missing_is_named) {
  const std::string message = rejection_of(with({{"cluster.id", "a", "--set"}}));
  EXPECT_TRUE(contains(message, "cluster.secret is not set")) << message;
  EXPECT_TRUE(contains(message, "cluster.nodes is not set")) << message;
  EXPECT_TRUE(contains(rejection_of(with({{"cluster.secret", "0123456789abcdef", "--set"}})),
                       "cluster.id is not set"));
}

TEST(ConfigCluster, a_node_must_be_in_its_own_list) {
  EXPECT_TRUE(contains(rejection_of(cluster_with({{"node.id", "4", "--node-id"}})),
                       "node.id = 4 is not in cluster.nodes (ids 1, 2, 3)"));
}

TEST(ConfigCluster, ids_and_addresses_are_unique_and_usable) {
  const auto rejection = [](std::string nodes) {
    return rejection_of(cluster_with({{"cluster.nodes", std::move(nodes), "--set"}}));
  };
  EXPECT_TRUE(contains(rejection("1=a:1/a:2,1=b:1/b:2"), "id = 1 appears twice"));
  EXPECT_TRUE(
      contains(rejection("1=a:1/a:2,2=a:1/b:2"), "peer of node 1 and peer of node 2 are both \"a:1\""));
  EXPECT_TRUE(contains(rejection("1=a:1/a:1,2=b:1/b:2"), "peer of node 1 and kafka of node 1 are both"));
  EXPECT_TRUE(contains(rejection("1=a:0/a:2"), "port 0 cannot be advertised"));
  EXPECT_TRUE(contains(rejection("1=0.0.0.0:1/a:2"), "a wildcard address cannot be advertised"));
  EXPECT_TRUE(contains(rejection("-1=a:1/a:2"), "id = -1 is not a valid node id"));
  EXPECT_TRUE(contains(rejection("1=a:1"), "is not ID=PEER/KAFKA; accepted: tables such as"));
  EXPECT_TRUE(contains(rejection("1=a/b:2"), "node 1: peer = \"a\""));
  std::string many = "1=a:1/a:2";
  for (int node = 2; node <= 65; ++node)
    many += "," + std::to_string(node) + "=b:" + std::to_string(node) + "/c:" + std::to_string(node);
  EXPECT_TRUE(contains(rejection(many), "lists 65 nodes: at most 64"));
}

TEST(ConfigCluster, broken_tables_name_line_and_entry) {
  EXPECT_TRUE(contains(refusal_of_text("[cluster]\nnodes = [{ id = 1, peer = \"a:1\" }]\n"),
                       "escd.toml:2: cluster.nodes: entry 1: kafka is missing"));
  EXPECT_TRUE(contains(refusal_of_text("[cluster]\nnodes = [{ id = 1, peer = \"a:1\", kafak = \"b:1\" }]\n"),
                       "entry 1: unknown key kafak"));
  EXPECT_TRUE(contains(refusal_of_text("[[cluster.nodes]]\nid = \"one\"\n"),
                       "entry 1: id is missing or not an integer"));
  EXPECT_TRUE(contains(refusal_of_text("[cluster]\nnodes = [5]\n"), "entry 1: not a table"));
}

TEST(ConfigCluster, an_even_number_of_nodes_or_one_is_allowed_with_a_warning) {
  const auto two = load_config(cluster_with({{"cluster.nodes", "1=a:1/a:2,2=b:1/b:2", "--set"}}));
  ASSERT_TRUE(two.has_value()) << two.error().message;
  ASSERT_EQ(config_warnings(*two).size(), 1u);
  EXPECT_TRUE(contains(config_warnings(*two)[0], "no more failures than a cluster of 1"));
  const auto one = load_config(cluster_with({{"cluster.nodes", "1=a:1/a:2", "--set"}}));
  ASSERT_TRUE(one.has_value()) << one.error().message;
  EXPECT_EQ(config_warnings(*one).size(), 1u);
}

TEST(ConfigCluster, a_node_that_joins_needs_somebody_to_join) {
  const auto joins = load_config(cluster_with({{"cluster.join", "true", "--set"}}));
  ASSERT_TRUE(joins.has_value()) << joins.error().message;
  EXPECT_TRUE(joins->cluster.join);
  EXPECT_FALSE(load_config(cluster_with({}))->cluster.join);
  EXPECT_TRUE(contains(rejection_of(cluster_with(
                           {{"cluster.nodes", "1=a:1/a:2", "--set"}, {"cluster.join", "true", "--set"}})),
                       "lists this node only"));
}

TEST(ConfigCluster, clients_are_sent_where_the_node_listens) {
  EXPECT_TRUE(contains(rejection_of(cluster_with({{"kafka.listen", "10.0.0.1:9999", "--kafka"}})),
                       "differs from the advertised address \"10.0.0.1:9092\""));
  EXPECT_TRUE(contains(rejection_of(cluster_with({{"kafka.advertise", "10.0.0.9:9092", "--advertise"}})),
                       "the other nodes advertise \"10.0.0.1:9092\""));
  EXPECT_TRUE(contains(rejection_of(cluster_with({{"kafka.listen", "10.0.0.1:9192", "--kafka"}})),
                       "is the peer address of this node"));
  // Every address, with the right port; and a port that is forwarded.
  EXPECT_TRUE(load_config(cluster_with({{"kafka.listen", "0.0.0.0:9092", "--kafka"},
                                        {"kafka.advertise", "10.0.0.1:9092", "--advertise"}}))
                  .has_value());
  EXPECT_TRUE(load_config(cluster_with({{"kafka.listen", "127.0.0.1:19092", "--kafka"},
                                        {"kafka.advertise", "10.0.0.1:9092", "--advertise"}}))
                  .has_value());
}

TEST(Config, nobody_is_told_to_connect_to_every_address) {
  EXPECT_TRUE(contains(rejection_of(with({{"kafka.advertise", "0.0.0.0:9092", "--advertise"}})),
                       "is a wildcard address, and"));
  // The node tells one of its own, and warns.
  EXPECT_TRUE(load_config(with({{"kafka.listen", "0.0.0.0:9092", "--kafka"},
                                {"kafka.advertise", "0.0.0.0:9092", "--advertise"}}))
                  .has_value());
}

TEST_F(ConfigFile, the_secret_of_before_comes_from_a_file_too) {
  auto sources = cluster_with({});
  sources.overrides.push_back({"cluster.previous_secret_file", write("old", "the-old-one\n"), "--set"});
  const auto config = load_config(sources);
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_EQ(config->cluster.secret, "0123456789abcdef");
  EXPECT_EQ(config->cluster.previous_secret, "the-old-one");
  EXPECT_FALSE(contains(format_config(*config), "the-old-one"));
  sources.overrides.push_back({"cluster.previous_secret_file", write("empty", "\n"), "--set"});
  EXPECT_TRUE(contains(rejection_of(sources), "cluster.previous_secret_file"));
}

TEST_F(ConfigFile, the_secret_comes_from_the_file_and_is_never_printed) {
  auto sources = cluster_with({{"cluster.secret", "", "--set"}});
  sources.overrides.push_back({"cluster.secret_file", write("secret", "topsecret-topsecret\n"), "--set"});
  const auto config = load_config(sources);
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_EQ(config->cluster.secret, "topsecret-topsecret");
  EXPECT_FALSE(contains(format_config(*config), "topsecret"));
  const auto inline_secret = load_config(cluster_with({}));
  EXPECT_FALSE(contains(format_config(*inline_secret), "0123456789abcdef"));
  EXPECT_TRUE(
      contains(rejection_of(cluster_with({{"cluster.secret_file", "/none", "--set"}})), "are both set"));
  sources.overrides.push_back({"cluster.secret_file", directory_ + "/none", "--set"});
  EXPECT_TRUE(contains(rejection_of(sources), "none cannot be read"));
}

constexpr std::string_view kSecure = R"([kafka]
listeners = [{ name = "secure", listen = "0.0.0.0:9093", advertise = "a.example:9093", tls = true },
             { name = "inside", listen = "127.0.0.1:9094" }]
[tls]
certificate_file = "/c.pem"
key_file = "/k.pem"
)";

TEST_F(ConfigFile, more_listeners_come_from_tables_and_from_one_line) {
  const auto tables =
      load_config({.config_file = write("escd.toml", "data_dir = \"/d\"\n" + std::string(kSecure))});
  ASSERT_TRUE(tables.has_value()) << tables.error().message;
  ASSERT_EQ(tables->kafka.listeners.size(), 2u);
  const ListenerConfig& secure = tables->kafka.listeners[0];
  EXPECT_TRUE(secure.tls);
  ASSERT_EQ(secure.advertise.size(), 1u);
  EXPECT_EQ(secure.advertise[0].address, (HostPort{"a.example", 9093}));
  EXPECT_FALSE(tables->kafka.listeners[1].tls);

  const std::string line = "secure=0.0.0.0:9093/a.example:9093/tls,inside=127.0.0.1:9094";
  const auto one = load_config(with({{"kafka.listeners", line, "--set"},
                                     {"tls.certificate_file", "/c.pem", "--set"},
                                     {"tls.key_file", "/k.pem", "--set"}}));
  ASSERT_TRUE(one.has_value()) << one.error().message;
  EXPECT_EQ(one->kafka.listeners, tables->kafka.listeners);

  const auto again = load_config({.config_file = write("printed.toml", format_config(*one))});
  ASSERT_TRUE(again.has_value()) << again.error().message;
  EXPECT_EQ(again->kafka.listeners, one->kafka.listeners);
}

TEST_F(ConfigFile, the_security_settings_of_a_listener_keep_every_character) {
  const auto tables = load_config({.config_file = write("escd.toml", R"(data_dir = "/d"
[[kafka.listeners]]
name = "a"
listen = "127.0.0.1:9093"
tls = true
certificate_file = '/x, "y"=z/tls '
mechanisms = ["PLAIN", "SCRAM-SHA-512"]
principal_rules = 'RULE:^a:\/(.*)$/$1/, DEFAULT'
[[kafka.listeners]]
name = "b"
listen = "127.0.0.1:9094"
mechanisms = []
)")});
  ASSERT_TRUE(tables.has_value()) << tables.error().message;
  EXPECT_EQ(tables->kafka.listeners.at(0).certificate_file, R"(/x, "y"=z/tls )");
  EXPECT_EQ(
      parse_listeners(R"(a=127.0.0.1:9093/certificate_file="/x, ""y""=z/tls "/tls)"
                      R"(/mechanisms="PLAIN,SCRAM-SHA-512"/principal_rules="RULE:^a:\/(.*)$/$1/, DEFAULT",)"
                      "b=127.0.0.1:9094/mechanisms=none")
          .value(),
      tables->kafka.listeners);
  const auto again = load_config({.config_file = write("printed.toml", format_config(*tables))});
  ASSERT_TRUE(again.has_value()) << again.error().message;
  EXPECT_EQ(again->kafka.listeners, tables->kafka.listeners);
}

TEST_F(ConfigFile, wrong_security_settings_name_their_listener) {
  for (const auto& [settings, problem] : std::vector<std::pair<std::string, std::string>>{
           {"key_file=/etc/a.key", R"(a: write key_file="VALUE")"},
           {R"(key_file="/etc/a.key)", R"(a: write key_file="VALUE")"},
           {"keyfile=k", "a: unknown key"},
           {"key_file=k", "a: certificate_file is missing"},
           {"client_ca_password_file=p", "a: client_ca_file is missing"},
           {"mechanisms=GSSAPI", "a: mechanisms: unknown SASL mechanism"},
           {"mechanisms=PLAIN", "a: mechanisms: PLAIN and OAUTHBEARER would send secrets unencrypted"},
           {"mechanisms=OAUTHBEARER/tls/certificate_file=c", "a: mechanisms: OAUTHBEARER needs an issuer"},
           {"principal_from=email", "a: principal_from: unknown source"},
           {"principal_rules=CN", "a: principal_rules: expected RULE: or DEFAULT"}}) {
    const std::string found =
        rejection_of(with({{"kafka.listeners", "a=192.0.2.1:9093/" + settings, "--set"}}));
    EXPECT_TRUE(contains(found, problem)) << found;
  }
}

TEST_F(ConfigFile, a_listener_takes_certificates_of_clients_whose_cas_are_named) {
  constexpr std::string_view kBegin = R"(data_dir = "/d"
[kafka]
listeners = [{ name = "secure", listen = "127.0.0.1:9093", tls = true, certificates = "accept" }]
[tls]
certificate_file = "/c.pem"
key_file = "/k.pem"
)";
  constexpr std::string_view kRest = R"(client_ca_file = "/ca.pem"
principal_rules = 'RULE:^CN=([^,]+),.*$/$1/L, DEFAULT'
)";
  const auto whole =
      load_config({.config_file = write("escd.toml", std::string(kBegin) + std::string(kRest))});
  ASSERT_TRUE(whole.has_value()) << whole.error().message;
  EXPECT_EQ(whole->kafka.listeners[0].certificates, tls::CertificatePolicy::accept);
  const auto again = load_config({.config_file = write("printed.toml", format_config(*whole))});
  ASSERT_TRUE(again.has_value()) << again.error().message;
  EXPECT_EQ(again->kafka.listeners, whole->kafka.listeners);
  EXPECT_EQ(again->tls.principal_rules, whole->tls.principal_rules);

  const auto rejection = [this](const std::string& text) {
    return rejection_of({.config_file = write("wrong.toml", text)});
  };
  EXPECT_TRUE(contains(rejection(std::string(kBegin)), "tls.client_ca_file"));
  EXPECT_TRUE(
      contains(rejection(std::string(kBegin) + "client_ca_file = \"/ca.pem\"\nprincipal_rules = \"CN\"\n"),
               "tls.principal_rules: expected RULE: or DEFAULT"));
  EXPECT_TRUE(contains(
      rejection("data_dir = \"/d\"\n[kafka]\nlisteners = [{ name = \"a\", listen = \"127.0.0.1:9093\", "
                "certificates = \"maybe\" }]\n"),
      "off, accept or require"));
}

TEST_F(ConfigFile, a_listener_asks_for_a_login_only_when_it_is_told_to) {
  EXPECT_FALSE(Config().kafka.login);
  const auto open =
      load_config({.config_file = write("old.toml", "data_dir = \"/d\"\n" + std::string(kSecure))});
  ASSERT_TRUE(open.has_value()) << open.error().message;
  EXPECT_FALSE(open->kafka.login);
  EXPECT_FALSE(open->kafka.listeners[0].login);

  const auto closed = load_config({.config_file = write("escd.toml", R"(data_dir = "/d"
[kafka]
login = true
listeners = [{ name = "a", listen = "127.0.0.1:9093", login = true },
             { name = "b", listen = "127.0.0.1:9094", login = false }]
)")});
  ASSERT_TRUE(closed.has_value()) << closed.error().message;
  EXPECT_TRUE(closed->kafka.login);
  EXPECT_TRUE(closed->kafka.listeners[0].login);
  EXPECT_FALSE(closed->kafka.listeners[0].tls);
  EXPECT_FALSE(closed->kafka.listeners[1].login);
  const auto line = load_config(with({{"kafka.listeners", "a=127.0.0.1:9093/login,b=127.0.0.1:9094", "--set"},
                                      {"kafka.login", "true", "--set"}}));
  ASSERT_TRUE(line.has_value()) << line.error().message;
  EXPECT_EQ(line->kafka.listeners, closed->kafka.listeners);

  const auto again = load_config({.config_file = write("printed.toml", format_config(*closed))});
  ASSERT_TRUE(again.has_value()) << again.error().message;
  EXPECT_TRUE(again->kafka.login);
  EXPECT_EQ(again->kafka.listeners, closed->kafka.listeners);

  EXPECT_TRUE(contains(refusal_of_text("[kafka]\nlogin = \"yes\"\n"), "accepted: true, false"));
  EXPECT_TRUE(contains(
      refusal_of_text("[kafka]\nlisteners = [{ name = \"a\", listen = \"a:1\", login = \"yes\" }]\n"),
      "entry 1: invalid value for login"));
}

TEST(Config, tokens_count_only_with_their_issuer_their_purpose_and_one_source_of_keys) {
  const auto with_tokens = [](std::vector<Override> more) {
    more.push_back({"oauth.issuer", "https://id.example", "--set"});
    return with(std::move(more));
  };
  const Override audience{"oauth.audience", "events", "--set"};
  const Override file{"oauth.jwks_file", "/keys.json", "--set"};
  const auto by_address = [&](const char* url) {
    return with_tokens({audience, {"oauth.jwks_url", url, "--set"}});
  };
  const auto good = load_config(with_tokens({audience, file}));
  ASSERT_TRUE(good.has_value()) << good.error().message;
  EXPECT_EQ(good->oauth.claim, "sub");
  EXPECT_FALSE(good->dynamic.audit);
  for (const char* const url :
       {"https://id.example/keys", "https://id.example:8443/a/b?c=d", "https://[::1]:1/"})
    EXPECT_TRUE(load_config(by_address(url)).has_value()) << url;
  for (const char* const url : {"http://id.example/keys", "https://", "https://id.example:x/", "https://a b/",
                                "https://me@id.example/", "id.example"})
    EXPECT_TRUE(contains(rejection_of(by_address(url)), "the form https://HOST[:PORT]/PATH")) << url;
  EXPECT_TRUE(contains(rejection_of(with_tokens({file})), "oauth.issuer and oauth.audience are both needed"));
  EXPECT_TRUE(load_config(with_tokens({audience})).value().oauth.needs_discovery());
}

TEST(Config, a_listener_that_clients_could_not_use_is_refused_with_the_fix) {
  const auto rejection = [](std::string listeners) {
    return rejection_of(with({{"kafka.listeners", std::move(listeners), "--set"}}));
  };
  EXPECT_TRUE(contains(rejection("a=127.0.0.1:9093/tls"), "tls.certificate_file and tls.key_file"));
  EXPECT_TRUE(contains(rejection_of(with({{"admin.tls", "true", "--set"}})),
                       "admin.tls = true requires a certificate"));
  EXPECT_TRUE(contains(rejection("a=0.0.0.0:9093"), "must be exactly one address"));
  EXPECT_TRUE(contains(rejection("a=127.0.0.1:9093/0.0.0.0:9093"), "cannot connect to a wildcard address"));
  EXPECT_TRUE(contains(rejection("a=127.0.0.1:0"), "set a fixed port"));
  EXPECT_TRUE(contains(rejection("a=127.0.0.1:9092"), "give each its own port"));
  EXPECT_TRUE(contains(rejection("a=127.0.0.1:9093,a=127.0.0.1:9094"), "a appears twice"));
  EXPECT_TRUE(contains(rejection("a b=127.0.0.1:9093"), "letters, digits"));
  EXPECT_TRUE(contains(rejection("a=127.0.0.1"), "the port is missing"));
  EXPECT_TRUE(
      contains(refusal_of_text("[kafka]\nlisteners = [{ name = \"a\", listen = \"a:1\", tsl = true }]\n"),
               "entry 1: unknown key tsl"));
}

TEST(ConfigCluster, a_listener_names_each_node_so_that_its_clients_find_them) {
  const auto with_listener = [](std::string listener) {
    return cluster_with({{"kafka.listeners", std::move(listener), "--set"}});
  };
  EXPECT_TRUE(contains(rejection_of(with_listener("a=0.0.0.0:9093/1@a:9093/2@b:9093")), "node 3 is missing"));
  EXPECT_TRUE(contains(rejection_of(with_listener("a=0.0.0.0:9093/a:9093")), "node 1 is missing"));
  const auto config = load_config(with_listener("a=0.0.0.0:9093/2@b:9093/1@a:9093/3@c:9093"));
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_TRUE(
      contains(format_config(*config), "advertise = { 1 = \"a:9093\", 2 = \"b:9093\", 3 = \"c:9093\" }"));
}

TEST(ConfigCluster, a_short_secret_is_refused_without_showing_it) {
  const std::string message = rejection_of(cluster_with({{"cluster.secret", "hunter2", "--set"}}));
  EXPECT_TRUE(contains(message, "cluster.secret has 7 characters: at least 16")) << message;
  EXPECT_FALSE(contains(message, "hunter2")) << message;
  EXPECT_FALSE(contains(refusal_of_text("[cluster]\nsecret = 12345\n"), "12345"));
}

TEST(ConfigCluster, election_timeouts_that_elect_for_nothing_are_refused) {
  EXPECT_TRUE(contains(rejection_of(with({{"tuning.raft.heartbeat_ms", "100", "--set"}})),
                       "tuning.raft.election_min_ms = 250: must be at least 3 x heartbeat"));
  EXPECT_TRUE(contains(
      rejection_of(with({{"tuning.raft.election_max_ms", "260", "--set"}})),
      "tuning.raft.election_max_ms = 260: must be at least election_min_ms 250 + heartbeat_ms 50 = 300"));
}

TEST(ConfigConsumerGroups, a_session_outlasts_heartbeats_that_are_late) {
  EXPECT_TRUE(contains(rejection_of(with({{"tuning.consumer_groups.session_timeout_ms", "1s", "--set"}})),
                       "tuning.consumer_groups.session_timeout_ms = 1000: must be at least 3 x heartbeat"));
}

std::expected<CommandLine, CommandLineExit> parse(std::vector<const char*> arguments) {
  arguments.insert(arguments.begin(), "escd");
  return parse_command_line(static_cast<int>(arguments.size()), arguments.data());
}

TEST(CommandLine, options_become_overrides) {
  const auto command = parse({"--data", "/d", "--kafka", "127.0.0.1:0", "--cores=2", "--set",
                              "log.format=json", "--set", "topics.auto_create=false", "--profile", "ci"});
  ASSERT_TRUE(command.has_value()) << command.error().text;
  EXPECT_EQ(command->action, Action::run);
  const auto config = load_config(command->sources);
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_EQ(config->data_dir, "/d");
  EXPECT_EQ(config->kafka.listen.port, 0);
  EXPECT_EQ(config->tuning.cores, 2u);
  EXPECT_EQ(config->log.format, LogFormat::json);
  EXPECT_FALSE(config->dynamic.auto_create_topics);
  EXPECT_EQ(config->profile, "ci");
}

TEST(CommandLine, help_and_version_end_with_0) {
  const auto help = parse({"--help"});
  ASSERT_FALSE(help.has_value());
  EXPECT_EQ(help.error().code, 0);
  for (const char* word : {"--data", "--kafka", "--config", "--print-plan", "Exit status"}) {
    EXPECT_TRUE(contains(help.error().text, word)) << word;
  }
  const auto version = parse({"--version"});
  ASSERT_FALSE(version.has_value());
  EXPECT_EQ(version.error().code, 0);
  EXPECT_EQ(version.error().text, "escd " ESC_VERSION " (" + std::string(build_commit()) + ")\n");
}

TEST(CommandLine, usage_errors_end_with_2_and_point_to_help) {
  const std::vector<std::vector<const char*>> bad = {{"--nonsense"},      {"--data"},
                                                     {"stray"},           {"--set", "novalue"},
                                                     {"--output", "xml"}, {"--print-plan", "--check-config"}};
  for (const auto& arguments : bad) {
    const auto command = parse(arguments);
    ASSERT_FALSE(command.has_value()) << arguments[0];
    EXPECT_EQ(command.error().code, 2) << arguments[0];
    EXPECT_TRUE(contains(command.error().text, "Try 'escd --help'")) << command.error().text;
  }
}

TEST(CommandLine, actions) {
  EXPECT_EQ(parse({"--data", "/d", "--print-plan", "--output", "json"})->action, Action::print_plan);
  EXPECT_TRUE(parse({"--data", "/d", "--print-plan", "--output", "json"})->json);
  EXPECT_EQ(parse({"--config", "x", "--check-config"})->action, Action::check_config);
  EXPECT_EQ(parse({"--data", "/d", "--print-config"})->action, Action::print_config);
}

}  // namespace
}  // namespace esc::app
