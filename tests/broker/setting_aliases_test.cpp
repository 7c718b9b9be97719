// The configuration APIs accept the standard names of settings, and the catalog stores the old names.
#include <map>

#include "esc/wire/api/alter_configs.h"
#include "esc/wire/api/describe_configs.h"
#include "with_authorization.h"

namespace esc::broker::test {
namespace {

using DescribedValues = std::map<std::string, std::string>;

DescribedValues describe_node_keys(World& world, const std::vector<wire::String>& keys) {
  const wire::DescribeConfigsRequest::Resource resource{
      .resource_type = kNodeSettings,
      .resource_name = "1",
      .configuration_keys = wire::Array<wire::String>(keys)};
  const auto response =
      world.call<wire::DescribeConfigsResponse>(wire::DescribeConfigsRequest{.resources = {&resource, 1}}, 4);
  DescribedValues values;
  for (const auto& config : response.results[0].configs)
    values.emplace(config.name, config.value.value_or(""));
  return values;
}

struct StandardNames : WithRights {
  using Incremental = wire::IncrementalAlterConfigsRequest;
  static constexpr std::int8_t kDeleteOperation = 1;

  ErrorCode alter(const std::vector<Incremental::Resource::Config>& configs,
                  std::uint32_t connection = kAdministrator) {
    const Incremental::Resource resource{
        .resource_type = kNodeSettings, .resource_name = "", .configs = configs};
    const auto response =
        by<wire::IncrementalAlterConfigsResponse>(connection, Incremental{.resources = {&resource, 1}}, 1);
    message = response.responses[0].error_message.value_or("");
    return response.responses[0].error_code;
  }
  ErrorCode replace_all(std::string_view key, std::string_view value, std::uint32_t connection) {
    using Whole = wire::AlterConfigsRequest;
    const Whole::Resource::Config config{.name = key, .value = value};
    const Whole::Resource resource{
        .resource_type = kNodeSettings, .resource_name = "", .configs = {&config, 1}};
    return by<wire::AlterConfigsResponse>(connection, Whole{.resources = {&resource, 1}}, 2)
        .responses[0]
        .error_code;
  }
  catalog::Settings stored() {
    return world.broker->context().cluster().catalog().settings_of({.type = kNodeSettings, .name = {}});
  }

  std::string message;
};

TEST_F(StandardNames, are_stored_under_the_old_name) {
  ASSERT_EQ(alter({{.name = "kafka.authorization", .value = "observe"}}), ErrorCode::none);
  EXPECT_EQ(stored(), (catalog::Settings{{"kafka.rights", "observe"}}));
  ASSERT_EQ(alter({{.name = "kafka.authorization", .config_operation = kDeleteOperation, .value = {}}}),
            ErrorCode::none);
  EXPECT_TRUE(stored().empty());
  ASSERT_EQ(replace_all("kafka.when_isolated", "serve", kAdministrator), ErrorCode::none);
  EXPECT_EQ(stored(), (catalog::Settings{{"kafka.cut_off", "serve"}}));
}

TEST_F(StandardNames, require_an_administrator) {
  for (const auto& [key, value] :
       {std::pair("kafka.authorization", "observe"), std::pair("kafka.when_isolated", "serve")}) {
    EXPECT_EQ(alter({{.name = key, .value = value}}, kStranger), ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(alter({{.name = key, .config_operation = kDeleteOperation, .value = {}}}, kStranger),
              ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(replace_all(key, value, kStranger), ErrorCode::cluster_authorization_failed);
  }
  EXPECT_TRUE(stored().empty());
}

TEST_F(StandardNames, cannot_be_combined_with_the_old_name) {
  EXPECT_EQ(
      alter({{.name = "kafka.rights", .value = "off"}, {.name = "kafka.authorization", .value = "observe"}}),
      ErrorCode::invalid_request);
  EXPECT_TRUE(stored().empty());
}

TEST_F(StandardNames, appear_in_errors) {
  EXPECT_EQ(alter({{.name = "kafka.authorization", .value = "yes"}}), ErrorCode::invalid_config);
  EXPECT_EQ(message, "kafka.authorization = yes: the value must be off, observe or on");
  EXPECT_EQ(alter({{.name = "kafka.authorisation", .value = "on"}}), ErrorCode::invalid_config);
  EXPECT_TRUE(message.ends_with("did you mean kafka.authorization?")) << message;
}

TEST(StandardNamesDescribed, unless_the_request_lists_an_old_name) {
  BrokerOptions options;
  options.authorization = settings::AuthorizationMode::observe;
  const settings::Definition raft_groups = {.name = "raft_groups"};
  options.file_settings = {{&raft_groups, "6", "0"}};
  World world(1, options);
  world.lead();
  EXPECT_EQ(describe_node_keys(world, {"kafka.when_isolated", "raft_groups"}),
            (DescribedValues{{"kafka.when_isolated", "refuse"}, {"raft_groups", "6"}}));
  EXPECT_EQ(describe_node_keys(world, {"kafka.rights", "groups"}),
            (DescribedValues{{"kafka.rights", "observe"}, {"groups", "6"}}));
  const DescribedValues all = describe_node_keys(world, {});
  EXPECT_TRUE(all.contains("kafka.authorization") && all.contains("raft_groups"));
  EXPECT_FALSE(all.contains("kafka.rights") || all.contains("kafka.cut_off"));
}

}  // namespace
}  // namespace esc::broker::test
