// Settings of nodes and consumer groups that change while the cluster runs: what they do, where they come
// from, and what is refused.
#include <map>

#include "esc/wire/api/alter_configs.h"
#include "esc/wire/api/describe_configs.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;
using Alter = wire::IncrementalAlterConfigsRequest;
constexpr std::int8_t kNodeResource = 4;
constexpr std::int8_t kGroupResource = 32;

enum Source : std::int8_t {
  kOfTopic = 1,
  kOfNode = 2,
  kOfAllNodes = 3,
  kOfFile = 4,
  kBuiltIn = 5,
  kOfGroup = 8
};

struct Response {
  ErrorCode code;
  std::string message;
};

struct Shown {
  std::string value;
  std::int8_t source = 0;
  bool read_only = false;
  std::vector<std::pair<std::string, std::int8_t>> synonyms{};
};

class NodeSettings : public testing::Test {
 protected:
  static BrokerOptions options() {
    BrokerOptions options;
    options.topic_defaults.retention_ms = 3'600'000;  // in the file
    static constexpr settings::Definition kId = {.name = "node.id"};
    static constexpr settings::Definition kListen = {.name = "kafka.listen", .kafka_names = {"listeners"}};
    static constexpr settings::Definition kSecret = {.name = "cluster.secret", .is_secret = true};
    options.file_settings = {
        {&kId, "1", "1"}, {&kListen, "0.0.0.0:9092", "127.0.0.1:9092"}, {&kSecret, "(not shown)", ""}};
    return options;
  }
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(world.lead_with_topic("orders", 1));
    ASSERT_NO_FATAL_FAILURE(world.finalize());
  }

  // Without a value the key is put back.
  Response alter(std::int8_t type, std::string_view name, std::string_view key, wire::NullableString value,
                 bool validate_only = false) {
    const std::array configs = {Alter::Resource::Config{
        .name = key, .config_operation = static_cast<std::int8_t>(value ? 0 : 1), .value = value}};
    const std::array resources = {
        Alter::Resource{.resource_type = type, .resource_name = name, .configs = configs}};
    Alter request;
    request.resources = resources;
    request.validate_only = validate_only;
    const auto answer = world.call<wire::IncrementalAlterConfigsResponse>(request, 1);
    return {answer.responses[0].error_code, std::string(answer.responses[0].error_message.value_or(""))};
  }
  std::map<std::string, Shown> describe(std::int8_t type, std::string_view name) {
    const std::array resources = {
        wire::DescribeConfigsRequest::Resource{.resource_type = type, .resource_name = name}};
    wire::DescribeConfigsRequest request;
    request.resources = resources;
    request.include_synonyms = true;
    const auto answer = world.call<wire::DescribeConfigsResponse>(request, 4);
    EXPECT_EQ(answer.results[0].error_code, ErrorCode::none);
    std::map<std::string, Shown> all;
    for (const auto& config : answer.results[0].configs) {
      Shown& shown = all[std::string(config.name)];
      shown = {std::string(config.value.value_or("null")), config.config_source, config.read_only, {}};
      for (const auto& synonym : config.synonyms)
        shown.synonyms.emplace_back(std::string(synonym.value.value_or("null")), synonym.source);
    }
    return all;
  }
  World world{1, options()};
};

TEST_F(NodeSettings, show_where_they_come_from) {
  using Layers = std::vector<std::pair<std::string, std::int8_t>>;
  Shown retention = describe(kNodeResource, "1")["log.retention.ms"];
  EXPECT_EQ(retention.synonyms, (Layers{{"3600000", kOfFile}, {"604800000", kBuiltIn}}));
  EXPECT_EQ(alter(kNodeResource, "", "log.retention.ms", "7200000").code, ErrorCode::none);
  EXPECT_EQ(alter(kNodeResource, "1", "log.retention.ms", "1800000").code, ErrorCode::invalid_config);
  retention = describe(kNodeResource, "1")["log.retention.ms"];
  EXPECT_EQ(retention.value, "7200000");
  EXPECT_EQ(retention.source, kOfAllNodes);
  EXPECT_FALSE(retention.read_only);
  EXPECT_EQ(retention.synonyms,
            (Layers{{"7200000", kOfAllNodes}, {"3600000", kOfFile}, {"604800000", kBuiltIn}}));
  EXPECT_EQ(describe(kNodeResource, "")["log.retention.ms"].value, "7200000") << "of all nodes";
  const Shown of_topic = describe(2, "orders")["retention.ms"];
  EXPECT_EQ(of_topic.value, "7200000");
  EXPECT_EQ(of_topic.source, kOfAllNodes);
  EXPECT_EQ(of_topic.synonyms.size(), 3u);
  EXPECT_EQ(alter(kNodeResource, "", "log.retention.ms", std::nullopt).code, ErrorCode::none);
  EXPECT_EQ(describe(2, "orders")["retention.ms"].value, "3600000");
}

TEST_F(NodeSettings, of_one_node_override_those_of_all_nodes) {
  EXPECT_EQ(alter(kNodeResource, "", "log.level", "warn").code, ErrorCode::none);
  EXPECT_EQ(alter(kNodeResource, "1", "log.level", "error").code, ErrorCode::none);
  const Shown level = describe(kNodeResource, "1")["log.level"];
  EXPECT_EQ(level.value, "error");
  EXPECT_EQ(level.source, kOfNode);
  EXPECT_EQ(level.synonyms,
            (decltype(level.synonyms){{"error", kOfNode}, {"warn", kOfAllNodes}, {"info", kBuiltIn}}));
  EXPECT_EQ(alter(kNodeResource, "1", "log.level", std::nullopt).code, ErrorCode::none);
  EXPECT_EQ(describe(kNodeResource, "1")["log.level"].value, "warn");
}

TEST_F(NodeSettings, fixed_ones_are_shown_and_secrets_are_not) {
  auto all = describe(kNodeResource, "1");
  EXPECT_EQ(all["kafka.listen"].value, "0.0.0.0:9092");
  EXPECT_EQ(all["kafka.listen"].source, kOfFile);
  EXPECT_TRUE(all["kafka.listen"].read_only);
  EXPECT_EQ(all["cluster.secret"].value, "null");
  EXPECT_EQ(all["cluster.secret"].synonyms[0].first, "null");
  EXPECT_EQ(all["node.id"].value, "1");
}

TEST_F(NodeSettings, defaults_of_topics_hold_at_once_where_a_topic_has_none_of_its_own) {
  const auto& home = world.broker->context().cluster().find("orders")->topic->partitions[0];
  const auto retention = [&] { return world.groups[home.group.value()]->find(home.id)->retention().ms; };
  EXPECT_EQ(retention(), 3'600'000);
  EXPECT_EQ(alter(kNodeResource, "", "log.retention.ms", "60000").code, ErrorCode::none);
  EXPECT_EQ(retention(), 60'000);
  EXPECT_EQ(alter(kNodeResource, "", "log.segment.bytes", "1048576").code, ErrorCode::none);
  EXPECT_EQ(world.groups[home.group.value()]->find(home.id)->log().rolling().bytes, 1'048'576u);
  EXPECT_EQ(alter(kNodeResource, "", "message.max.bytes", "2048").code, ErrorCode::none);
  std::vector<std::byte> buffer(8192);
  wire::BatchBuilder builder(buffer);
  const std::vector<std::byte> value(4000);
  ASSERT_TRUE(builder.append(world.clock.wall_ms(), {}, wire::NullableBytes(value)));
  world.ask_produce(builder.finish());
  EXPECT_EQ(world.produced().error_code, ErrorCode::message_too_large);
}

TEST_F(NodeSettings, topics_are_created_as_they_say) {
  EXPECT_EQ(alter(kNodeResource, "", "num.partitions", "3").code, ErrorCode::none);
  ASSERT_EQ(world.create_topic("three", -1, -1), ErrorCode::none);
  EXPECT_EQ(world.broker->context().cluster().find("three")->topic->partitions.size(), 3u);
  const auto ask_for = [&](std::string_view name) {
    const std::array topics = {wire::MetadataRequest::Topic{.name = name}};
    wire::MetadataRequest request;
    request.topics = wire::Array<wire::MetadataRequest::Topic>(topics);
    request.allow_auto_topic_creation = true;
    world.call<wire::MetadataResponse>(request, 8);
    world.turn_for(100 * kMillisecond);
    return world.broker->context().cluster().find(name) != nullptr;
  };
  EXPECT_EQ(alter(kNodeResource, "", "auto.create.topics.enable", "false").code, ErrorCode::none);
  EXPECT_FALSE(ask_for("a"));
  EXPECT_EQ(alter(kNodeResource, "", "auto.create.topics.enable", std::nullopt).code, ErrorCode::none);
  EXPECT_TRUE(ask_for("b"));
}

TEST_F(NodeSettings, a_shorter_idle_time_holds_for_connections_that_are_open) {
  world.broker->adopt({});
  world.turn_for(2 * kSecond);
  EXPECT_EQ(alter(kNodeResource, "", "connections.max.idle.ms", "1000").code, ErrorCode::none);
  world.turn_for(10 * kMillisecond);
  EXPECT_TRUE(world.net.closed.contains(1));
  EXPECT_FALSE(world.net.closed.contains(0)) << "it has just asked";
}

TEST_F(NodeSettings, of_another_node_leave_this_one_alone) {
  EXPECT_EQ(alter(kNodeResource, "2", "connections.max.idle.ms", "7000").code, ErrorCode::none);
  EXPECT_EQ(world.broker->context().options().connection_idle, 600 * kSecond);
  const Response nobody = alter(kNodeResource, "9", "connections.max.idle.ms", "7000");
  EXPECT_EQ(nobody.code, ErrorCode::invalid_request);
  EXPECT_EQ(nobody.message, "there is no node 9");
}

TEST_F(NodeSettings, what_cannot_be_changed_is_refused_with_a_sentence) {
  const std::map<std::pair<std::string, std::string>, std::string> sentences = {
      {{"log.retention.sm", "1"}, "log.retention.sm: unknown setting; did you mean log.retention.ms?"},
      {{"num.partitions", "many"}, "num.partitions = many: the value must be a whole number from 1 to 10000"},
      {{"log.level", "loud"}, "log.level = loud: the value must be error, warn, info or debug"},
      {{"log.retention.ms", "soon"},
       "log.retention.ms = soon: the value must be a whole number from -1 to 9223372036854775807"},
      {{"listeners", "PLAINTEXT://:9"},
       "listeners cannot be changed dynamically; set kafka.listen in the configuration file and restart the "
       "node"},
      {{"kafka.listen", "0.0.0.0:9"},
       "kafka.listen cannot be changed dynamically; set kafka.listen in the configuration file and restart "
       "the node"},
      {{"topics.retention_ms", "1"}, "topics.retention_ms: the dynamic setting is named log.retention.ms"},
      {{"retention.ms", "1"}, "retention.ms: the dynamic setting is named log.retention.ms"},
      {{"connections.max.idle.ms", "5"},
       "connections.max.idle.ms = 5: the value must be -1, or a whole number from 1000 to 31536000000"},
  };
  for (const auto& [setting, sentence] : sentences) {
    const Response answer = alter(kNodeResource, "", setting.first, std::string_view(setting.second));
    EXPECT_EQ(answer.code, ErrorCode::invalid_config) << setting.first;
    EXPECT_EQ(answer.message, sentence);
  }
  EXPECT_EQ(alter(kNodeResource, "", "num.partitions", "5", true).code, ErrorCode::none);
  EXPECT_EQ(world.broker->context().options().default_partitions, 1) << "that was to be validated only";
}

TEST_F(NodeSettings, throttles_are_kept_and_can_be_removed) {
  constexpr std::string_view kRate =
      "leader.replication.throttled.rate";  // as kafka-reassign-partitions does
  EXPECT_EQ(alter(kNodeResource, "1", kRate, std::nullopt).code, ErrorCode::none)
      << "also when there are none";
  EXPECT_EQ(alter(kNodeResource, "1", kRate, "fast").code, ErrorCode::invalid_config);
  EXPECT_EQ(alter(kNodeResource, "1", kRate, "1000").code, ErrorCode::none);
  EXPECT_EQ(describe(kNodeResource, "1")[std::string(kRate)].value, "1000");
  EXPECT_EQ(alter(kNodeResource, "1", kRate, std::nullopt).code, ErrorCode::none);
  EXPECT_FALSE(describe(kNodeResource, "1").contains(std::string(kRate)));
}

TEST_F(NodeSettings, the_old_api_replaces_all_of_them) {
  ASSERT_EQ(alter(kNodeResource, "", "num.partitions", "5").code, ErrorCode::none);
  using Request = wire::AlterConfigsRequest;
  const std::array configs = {Request::Resource::Config{.name = "log.retention.ms", .value = "60000"}};
  const std::array resources = {
      Request::Resource{.resource_type = kNodeResource, .resource_name = "", .configs = configs}};
  Request request;
  request.resources = resources;
  EXPECT_EQ(world.call<wire::AlterConfigsResponse>(request, 2).responses[0].error_code, ErrorCode::none);
  EXPECT_EQ(world.broker->context().options().default_partitions, 1);
  EXPECT_EQ(world.broker->context().options().topic_defaults.retention_ms, 60'000);
}

TEST_F(NodeSettings, groups_have_some_too) {
  EXPECT_EQ(describe(kGroupResource, "g")["consumer.session.timeout.ms"].value, "45000");
  EXPECT_EQ(alter(kGroupResource, "g", "consumer.session.timeout.ms", "30000").code, ErrorCode::none);
  const Shown timeout = describe(kGroupResource, "g")["consumer.session.timeout.ms"];
  EXPECT_EQ(timeout.value, "30000");
  EXPECT_EQ(timeout.source, kOfGroup);
  EXPECT_EQ(describe(kGroupResource, "other")["consumer.session.timeout.ms"].source, kBuiltIn);
  EXPECT_EQ(alter(kGroupResource, "g", "consumer.heartbeat.interval.ms", "30000").code,
            ErrorCode::invalid_config);
  EXPECT_EQ(alter(kGroupResource, "g", "consumer.session.timeout", "30000").code, ErrorCode::invalid_config);
  EXPECT_EQ(alter(kGroupResource, "", "consumer.session.timeout.ms", "30000").code,
            ErrorCode::invalid_request);
}

TEST_F(NodeSettings, the_default_of_consumer_groups_is_dynamic) {
  EXPECT_EQ(alter(kNodeResource, "", "group.consumer.session.timeout.ms", "30000").code, ErrorCode::none);
  const Shown timeout = describe(kGroupResource, "g")["consumer.session.timeout.ms"];
  EXPECT_EQ(timeout.value, "30000");
  EXPECT_EQ(timeout.source, kOfAllNodes);
}

}  // namespace
}  // namespace esc::broker::test
