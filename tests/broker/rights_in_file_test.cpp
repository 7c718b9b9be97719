// The configuration file turns authorization on.
#include "esc/wire/api/describe_configs.h"
#include "esc/wire/api/metadata.h"
#include "with_authorization.h"

namespace esc::broker::test {
namespace {

BrokerOptions with_rights_in_file(settings::AuthorizationMode mode) {
  BrokerOptions options;
  options.authorization = mode;
  return options;
}

void store_rights(World& world, std::string value) {
  world.apply_metadata(catalog::command::SetSettings{{.type = kNodeSettings, .name = {}},
                                                     {{"kafka.rights", std::move(value)}}});
}

TEST(RightsInFile, the_stricter_value_applies_and_is_described) {
  World world(1, with_rights_in_file(settings::AuthorizationMode::observe));
  world.lead();
  store_rights(world, "off");
  EXPECT_EQ(world.broker->context().options().authorization, settings::AuthorizationMode::observe);
  const wire::String key = "kafka.rights";
  const wire::DescribeConfigsRequest::Resource resource{
      .resource_type = kNodeSettings,
      .resource_name = "1",
      .configuration_keys = wire::Array<wire::String>(&key, 1)};
  const auto described =
      world.call<wire::DescribeConfigsResponse>(wire::DescribeConfigsRequest{.resources = {&resource, 1}}, 4);
  ASSERT_EQ(described.results[0].configs.size(), 1u);
  EXPECT_EQ(described.results[0].configs[0].value, "observe");
  EXPECT_EQ(described.results[0].configs[0].config_source, 4) << "STATIC_BROKER_CONFIG";
  store_rights(world, "on");
  EXPECT_EQ(world.broker->context().options().authorization, settings::AuthorizationMode::on);
}

TEST(RightsInFile, clients_wait_until_the_node_knows_the_acls) {
  World world(1, with_rights_in_file(settings::AuthorizationMode::on));
  world.broker->context().set_catalog_current(false);
  EXPECT_FALSE(world.broker->context().knows_authorization()) << "a denial would be final for the client";
}

TEST(RightsInFile, a_cluster_without_acls_denies_everything) {
  World world(1, with_rights_in_file(settings::AuthorizationMode::on));
  world.lead();
  const std::array topics = {wire::MetadataRequest::Topic{.name = "orders"}};
  wire::MetadataRequest request;
  request.topics = topics;
  EXPECT_EQ(world.call<wire::MetadataResponse>(request, 12).topics[0].error_code,
            ErrorCode::topic_authorization_failed);
}

}  // namespace
}  // namespace esc::broker::test
