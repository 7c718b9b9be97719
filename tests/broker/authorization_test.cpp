// Clients that may do only what rules allow: what is not for everybody, and how rules change.
#include "../../src/broker/admin/controller_client.h"
#include "esc/wire/api/alter_configs.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/delete_topics.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_nodes.h"
#include "esc/wire/api/describe_refusals.h"
#include "esc/wire/api/describe_users.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/join_group.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/node_status.h"
#include "esc/wire/record_batch.h"
#include "with_authorization.h"

namespace esc::broker::test {
namespace {

TEST_F(WithRights, users_are_for_administrators_whatever_rules_say) {
  switch_on();
  allow_everything();
  wire::AlterUserRequest request;
  request.action = wire::AlterUserRequest::kDelete;
  request.name = "root";
  EXPECT_EQ(ask<wire::AlterUserResponse>(request, 0).error_code, ErrorCode::cluster_authorization_failed);
}

TEST_F(WithRights, who_may_describe_the_cluster_learns_whether_it_stores_events) {
  switch_on();
  constexpr std::array<std::int32_t, kGroups> kEachGroup = {0, 1};
  const wire::NodeStatusRequest question{.canary_groups = kEachGroup, .canary_ms = 1000};
  const ClusterView& cluster = world.broker->context().cluster();
  EXPECT_EQ(ask<wire::NodeStatusResponse>(question, 0).error_code, ErrorCode::cluster_authorization_failed);
  EXPECT_EQ(cluster.find(wire::kCanaryTopic), nullptr) << "events for somebody without the right";
  ASSERT_EQ(create(rule(Permission::allow, Operation::describe, ResourceType::cluster)), ErrorCode::none);
  const auto status = ask<wire::NodeStatusResponse>(question, 0);
  ASSERT_EQ(status.groups.size(), kGroups);
  for (const auto& group : status.groups)
    EXPECT_TRUE(group.canary_us >= 0 && group.canary_error == ErrorCode::none) << group.canary_message;
  EXPECT_EQ(status.topics + 1, static_cast<std::int32_t>(cluster.topics().size()))
      << "also those he may not see";
}

TEST_F(WithRights, describe_on_the_cluster_does_not_allow_creating_the_canary_topic) {
  switch_on();
  ASSERT_EQ(create(rule(Permission::allow, Operation::describe, ResourceType::cluster)), ErrorCode::none);
  const std::array topics = {wire::CreateTopicsRequest::Topic{
      .name = wire::kCanaryTopic, .num_partitions = 1, .replication_factor = -1}};
  wire::CreateTopicsRequest request;
  request.topics = topics;
  EXPECT_EQ(ask<wire::CreateTopicsResponse>(request, 4).topics[0].error_code,
            ErrorCode::topic_authorization_failed);
}

TEST_F(WithRights, reading_canaries_needs_an_acl) {
  switch_on();
  ASSERT_EQ(create(rule(Permission::allow, Operation::describe, ResourceType::cluster)), ErrorCode::none);
  const std::array partitions = {wire::FetchRequest::Partition{}};
  const std::array topics = {
      wire::FetchRequest::Topic{.topic = wire::kCanaryTopic, .partitions = partitions}};
  wire::FetchRequest fetch;
  fetch.topics = topics;
  const auto outcome = [&] {
    return ask<wire::FetchResponse>(fetch, 11).responses[0].partitions[0].error_code;
  };
  EXPECT_EQ(outcome(), ErrorCode::topic_authorization_failed);
  ASSERT_EQ(create(rule(Permission::allow, Operation::read, ResourceType::topic)), ErrorCode::none);
  EXPECT_NE(outcome(), ErrorCode::topic_authorization_failed);
}

TEST_F(WithRights, are_not_open_to_others) {
  const auto open = [this] {
    return by<wire::NodeStatusResponse>(kAdministrator, wire::NodeStatusRequest{}, 0).open_addresses;
  };
  EXPECT_EQ(open(), 2);
  switch_on();
  EXPECT_EQ(open(), 0);
}

TEST_F(WithRights, lists_leave_out_what_may_not_be_seen) {
  ASSERT_EQ(world.create_topic("secrets", -1), ErrorCode::none);
  switch_on();
  wire::MetadataRequest request;
  request.include_topic_authorized_operations = request.include_cluster_authorized_operations = true;
  EXPECT_EQ(ask<wire::MetadataResponse>(request, 10).topics.size(), 0u);
  ASSERT_EQ(create(rule(Permission::allow, Operation::read, ResourceType::topic, "orders")), ErrorCode::none);
  const auto answer = ask<wire::MetadataResponse>(request, 10);
  ASSERT_EQ(answer.topics.size(), 1u);
  EXPECT_EQ(answer.topics[0].name, "orders");
  EXPECT_EQ(answer.topics[0].topic_authorized_operations,
            static_cast<std::int32_t>(auth::bit(Operation::read) | auth::bit(Operation::describe)));
  EXPECT_EQ(answer.cluster_authorized_operations, 0);
  EXPECT_EQ(by<wire::MetadataResponse>(kAdministrator, request, 10).topics.size(), 2u);
}

TEST_F(WithRights, a_fetch_that_waits_is_refused_when_the_right_has_gone) {
  switch_on();
  ASSERT_EQ(create(rule(Permission::allow, Operation::read, ResourceType::topic)), ErrorCode::none);
  auto fetch = about_orders<wire::FetchRequest>();
  fetch.max_wait_ms = 5'000;
  fetch.min_bytes = 1;
  world.net.collected = kStranger;
  world.ask(fetch, 11, kStranger);
  world.turn_for(10 * kMillisecond);
  ASSERT_FALSE(world.answered());
  ASSERT_EQ(remove_all(Permission::allow), 1u);
  world.net.collected = kStranger;
  ASSERT_FALSE(world.answered());
  ASSERT_TRUE(world.turn_until([&] { return world.answered(); }));
  const auto partition = world.answer<wire::FetchResponse>(11).responses[0].partitions[0];
  EXPECT_EQ(partition.error_code, ErrorCode::topic_authorization_failed);
  EXPECT_EQ(partition.high_watermark, -1);
}

TEST_F(WithRights, a_member_that_waits_for_others_is_refused_when_the_right_has_gone) {
  switch_on();
  ASSERT_EQ(create(rule(Permission::allow, Operation::read, ResourceType::group)), ErrorCode::none);
  const std::array protocols = {wire::JoinGroupRequest::Protocol{.name = "range"}};
  wire::JoinGroupRequest join;
  join.group_id = "g";
  join.session_timeout_ms = join.rebalance_timeout_ms = 30'000;
  join.protocol_type = "consumer";
  join.protocols = protocols;
  world.net.collected = kStranger;
  world.ask(join, 3, kStranger);
  world.turn_for(10 * kMillisecond);
  ASSERT_FALSE(world.answered()) << "others may be about to join";
  ASSERT_EQ(remove_all(Permission::allow), 1u);
  world.net.collected = kStranger;
  ASSERT_FALSE(world.answered());
  ASSERT_TRUE(world.turn_until([&] { return world.answered(); }));
  const auto joined = world.answer<wire::JoinGroupResponse>(3);
  EXPECT_EQ(joined.error_code, ErrorCode::group_authorization_failed);
  EXPECT_TRUE(joined.members.empty());
}

TEST_F(WithRights, an_order_that_waits_is_refused_when_the_right_has_gone) {
  switch_on();
  ASSERT_EQ(create(rule(Permission::allow, Operation::create, ResourceType::topic)), ErrorCode::none);
  CoreContext& context = world.broker->context();
  AdminCall call;
  call.client.principal = "User:ANONYMOUS";
  EXPECT_TRUE(still_allowed(context, call)) << "the client needs no authorization";
  call.authorization_known = context.cluster().authorization_changed_at();
  auth::Acl of_others = rule(Permission::allow, Operation::read, ResourceType::topic);
  of_others.principal = "User:ann";
  ASSERT_EQ(create(of_others), ErrorCode::none);
  EXPECT_TRUE(still_allowed(context, call)) << "what others may do does not concern him";
  ASSERT_EQ(configure("on"), ErrorCode::none);
  EXPECT_TRUE(still_allowed(context, call)) << "nor do settings that are rewritten";
  ASSERT_EQ(remove_all(Permission::allow), 2u);
  EXPECT_FALSE(still_allowed(context, call));
}

TEST_F(WithRights, the_audit_is_written_by_nodes_and_changed_by_administrators_alone) {
  ASSERT_EQ(world.create_topic(kAuditTopic, -1), ErrorCode::none);
  enable_audit_topic();
  std::vector<std::byte> room(1024);
  wire::BatchBuilder builder(room);
  ASSERT_TRUE(builder.append(1, {}, as_bytes("a lie")));
  const ByteView batch = builder.finish();
  const auto produce = [&] {
    world.net.collected = kStranger;
    world.ask_produce(batch, {kAuditTopic});
    return world.produced().error_code;
  };
  EXPECT_EQ(produce(), ErrorCode::topic_authorization_failed) << "also without ACLs";
  ASSERT_EQ(configure("observe"), ErrorCode::none);
  EXPECT_EQ(produce(), ErrorCode::topic_authorization_failed) << "also while they are observed";
  switch_on();
  allow_everything();
  EXPECT_EQ(produce(), ErrorCode::topic_authorization_failed);

  static constexpr std::array<std::string_view, 1> kNames = {kAuditTopic};
  wire::DeleteTopicsRequest removal;
  removal.topic_names = kNames;
  const auto remove_by = [&](std::uint32_t connection) {
    return by<wire::DeleteTopicsResponse>(connection, removal, 5).responses[0].error_code;
  };
  EXPECT_EQ(remove_by(kStranger), ErrorCode::topic_authorization_failed) << "he might hide what he has done";
  EXPECT_EQ(remove_by(kAdministrator), ErrorCode::none);
}

TEST_F(WithRights, the_audit_is_made_by_nodes_and_administrators_alone) {
  switch_on();
  allow_everything();
  enable_audit_topic();
  const std::array wanted = {wire::MetadataRequest::Topic{.name = kAuditTopic}};
  wire::MetadataRequest question;
  question.topics = wanted;
  EXPECT_EQ(ask<wire::MetadataResponse>(question, 9).topics[0].error_code,
            ErrorCode::unknown_topic_or_partition)
      << "a consumer that comes early would give it the usual settings";
  const std::array topics = {
      wire::CreateTopicsRequest::Topic{.name = kAuditTopic, .num_partitions = 1, .replication_factor = -1}};
  wire::CreateTopicsRequest creation;
  creation.topics = topics;
  const auto create_by = [&](std::uint32_t connection) {
    return by<wire::CreateTopicsResponse>(connection, creation, 7).topics[0].error_code;
  };
  creation.validate_only = true;  // not audited, so the node does not create the topic first
  EXPECT_EQ(create_by(kAdministrator), ErrorCode::none);
  creation.validate_only = false;
  EXPECT_EQ(create_by(kStranger), ErrorCode::topic_authorization_failed) << "he might let it keep nothing";
}

TEST_F(WithRights, who_only_observes_refuses_nothing) {
  ASSERT_EQ(configure("observe"), ErrorCode::none);
  EXPECT_EQ(create(rule(Permission::allow, Operation::all, ResourceType::cluster), kStranger),
            ErrorCode::cluster_authorization_failed)
      << "he could give himself what counts later";
  wire::MetadataRequest request;
  EXPECT_EQ(ask<wire::MetadataResponse>(request, 9).topics.size(), 1u);
  const std::uint64_t before = world.broker->context().metrics().denials.value();
  const auto offsets = about_orders<wire::ListOffsetsRequest>();
  EXPECT_EQ(ask<wire::ListOffsetsResponse>(offsets, 7).topics[0].partitions[0].error_code, ErrorCode::none);
  EXPECT_EQ(world.broker->context().metrics().denials.value(), before + 1);
}

TEST_F(WithRights, refusals_are_told_with_how_often_they_came) {
  switch_on();
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(ask<wire::DescribeNodesResponse>(wire::DescribeNodesRequest{}, 0).error_code,
              ErrorCode::cluster_authorization_failed);
  }
  EXPECT_EQ(ask<wire::DescribeUsersResponse>(wire::DescribeUsersRequest{}, 0).error_code,
            ErrorCode::cluster_authorization_failed);
  const auto told =
      by<wire::DescribeRefusalsResponse>(kAdministrator, wire::DescribeRefusalsRequest{}, 0).denials;
  ASSERT_EQ(told.size(), 1u) << "both lack the same right";
  EXPECT_EQ(told[0].principal, "User:ANONYMOUS");
  EXPECT_EQ(told[0].operation, std::to_underlying(Operation::describe));
  EXPECT_EQ(told[0].resource_name, auth::kClusterName);
  EXPECT_EQ(told[0].times, 4);
  EXPECT_TRUE(told[0].rejected);
}

TEST_F(WithRights, observe_mode_reports_what_a_list_would_omit) {
  ASSERT_EQ(configure("observe"), ErrorCode::none);
  EXPECT_EQ(ask<wire::MetadataResponse>(wire::MetadataRequest{}, 9).topics.size(), 1u);
  const auto listed =
      by<wire::DescribeRefusalsResponse>(kAdministrator, wire::DescribeRefusalsRequest{}, 0).denials;
  ASSERT_EQ(listed.size(), 1u);
  EXPECT_EQ(listed[0].resource_name, "orders");
  EXPECT_TRUE(listed[0].list_only);
  EXPECT_EQ(world.broker->context().metrics().denials.value(), 0u) << "no request would fail";
}

TEST_F(WithRights, a_long_list_of_refusals_keeps_each_principal_and_counts_the_rest) {
  const auto note = [this](const std::string& principal, const std::string& name) {
    world.broker->context().denials().note(
        {.principal = principal, .address = {}},
        {.operation = Operation::read, .type = ResourceType::group, .name = name});
  };
  note("User:rare", "nightly");
  world.clock.run_for(10 * kMillisecond);
  for (int i = 0; i < 2100; ++i) note("User:busy", std::to_string(i) + std::string(1000, 'x'));
  const auto response =
      by<wire::DescribeRefusalsResponse>(kAdministrator, wire::DescribeRefusalsRequest{}, 0);
  ASSERT_GT(response.denials.size(), 400u);
  EXPECT_EQ(response.denials.back().principal, "User:rare");
  EXPECT_EQ(std::ssize(response.denials) + response.dropped, 2101);
}

TEST_F(WithRights, refusals_and_limits_name_only_what_the_client_may_describe) {
  switch_on();
  ASSERT_EQ(create(rule(Permission::allow, Operation::alter, ResourceType::cluster)), ErrorCode::none);
  (void)ask<wire::ListOffsetsResponse>(about_orders<wire::ListOffsetsRequest>(), 7);
  world.broker->context().limits().reject(Limit::partitions, "topic orders");
  world.broker->context().limits().publish(world.clock.now());
  const auto denials = [this] {
    return ask<wire::DescribeRefusalsResponse>(wire::DescribeRefusalsRequest{}, 0).denials.size();
  };
  const auto subject = [this] {
    return ask<wire::NodeStatusResponse>(wire::NodeStatusRequest{}, 0).limits[0].rejected;
  };
  EXPECT_EQ(denials(), 0u);
  EXPECT_EQ(subject(), "");
  ASSERT_EQ(create(rule(Permission::allow, Operation::describe, ResourceType::topic, "orders")),
            ErrorCode::none);
  EXPECT_EQ(denials(), 1u);
  EXPECT_EQ(subject(), "topic orders");
}

TEST_F(WithRights, only_administrators_switch_them_and_for_all_nodes) {
  EXPECT_EQ(configure("observe", kStranger), ErrorCode::cluster_authorization_failed);
  EXPECT_EQ(configure("observe", kAdministrator, "1"), ErrorCode::invalid_config);
  EXPECT_EQ(configure("on"), ErrorCode::invalid_config) << "nobody could log in to change the rules";
  EXPECT_EQ(configure("maybe"), ErrorCode::invalid_config);
  switch_on();
  // An AlterConfigs request that replaces all settings but omits this one does not change it.
  const std::array resources = {wire::AlterConfigsRequest::Resource{.resource_type = kNodeSettings}};
  wire::AlterConfigsRequest request;
  request.resources = resources;
  EXPECT_EQ(by<wire::AlterConfigsResponse>(kAdministrator, request, 2).responses[0].error_code,
            ErrorCode::none);
  EXPECT_EQ(ask<wire::MetadataResponse>(wire::MetadataRequest{}, 9).topics.size(), 0u);
  EXPECT_EQ(configure("off"), ErrorCode::none);
  EXPECT_EQ(ask<wire::MetadataResponse>(wire::MetadataRequest{}, 9).topics.size(), 1u);
}

TEST_F(WithRights, alter_configs_does_not_suffice_for_administrators_audit_and_peer_tls) {
  using Alter = wire::IncrementalAlterConfigsRequest;
  // Without a value, the request removes the setting.
  const auto change = [&](std::uint32_t connection, std::string_view key, wire::NullableString value) {
    const Alter::Resource::Config config{
        .name = key, .config_operation = static_cast<std::int8_t>(value ? 0 : 1), .value = value};
    const Alter::Resource resource{.resource_type = kNodeSettings, .configs = {&config, 1}};
    return by<wire::IncrementalAlterConfigsResponse>(connection, Alter{.resources = {&resource, 1}}, 1)
        .responses[0]
        .error_code;
  };
  switch_on();
  ASSERT_EQ(create(rule(Permission::allow, Operation::alter_configs, ResourceType::cluster)),
            ErrorCode::none);
  const catalog::Settings guarded = {{"kafka.administrators", "Group:ops"},
                                     {"audit.log", "true"},
                                     {"audit.topic", "true"},
                                     {"peer.tls", "prefer"}};
  for (const auto& [key, value] : guarded) {
    EXPECT_EQ(change(kStranger, key, std::string_view(value)), ErrorCode::cluster_authorization_failed)
        << key;
    EXPECT_EQ(change(kAdministrator, key, std::string_view(value)), ErrorCode::none) << key;
    EXPECT_EQ(change(kStranger, key, std::nullopt), ErrorCode::cluster_authorization_failed) << key;
  }
  const auto stored = [&] {
    return world.broker->context().cluster().catalog().settings_of({.type = kNodeSettings, .name = {}});
  };
  const catalog::Settings before = stored();
  EXPECT_EQ(change(kStranger, "num.partitions", "7"), ErrorCode::none);
  const wire::AlterConfigsRequest::Resource empty{.resource_type = kNodeSettings};
  const wire::AlterConfigsRequest replacement{.resources = {&empty, 1}};
  EXPECT_EQ(ask<wire::AlterConfigsResponse>(replacement, 2).responses[0].error_code, ErrorCode::none);
  EXPECT_TRUE(std::ranges::is_permutation(stored(), before));
}

TEST_F(WithRights, the_replication_factor_of_a_topic_needs_alter_on_the_cluster) {
  using Alter = wire::IncrementalAlterConfigsRequest;
  const std::array configs = {Alter::Resource::Config{.name = "replication.factor", .value = "5"}};
  const std::array resources = {
      Alter::Resource{.resource_type = kTopicSettings, .resource_name = "orders", .configs = configs}};
  const auto change = [&] {
    return ask<wire::IncrementalAlterConfigsResponse>(Alter{.resources = resources}, 1)
        .responses[0]
        .error_code;
  };
  switch_on();
  ASSERT_EQ(create(rule(Permission::allow, Operation::alter_configs, ResourceType::topic)), ErrorCode::none);
  EXPECT_EQ(change(), ErrorCode::cluster_authorization_failed);
  ASSERT_EQ(create(rule(Permission::allow, Operation::alter, ResourceType::cluster)), ErrorCode::none);
  EXPECT_EQ(change(), ErrorCode::invalid_config) << "a single node has no replication factor";
}

TEST_F(WithRights, the_status_has_the_raft_groups_only_of_topics_that_the_client_may_describe) {
  const std::array<wire::String, 3> topics = {"orders", "missing", "orders"};
  const auto status = [&] {
    return ask<wire::NodeStatusResponse>(wire::NodeStatusRequest{.placed_topics = topics}, 0);
  };
  switch_on();
  ASSERT_EQ(create(rule(Permission::allow, Operation::describe, ResourceType::cluster)), ErrorCode::none);
  EXPECT_EQ(status().topic_placements.size(), 0U);
  ASSERT_EQ(create(rule(Permission::allow, Operation::describe, ResourceType::topic)), ErrorCode::none);
  const RaftGroupId group = world.broker->context().cluster().catalog().find("orders")->partitions[0].group;
  const auto shown = status();
  EXPECT_EQ(shown.topic_placements.size(), 1U);
  EXPECT_EQ(shown.placement_of("orders").raft_group_of(0), static_cast<std::int32_t>(group.value()));
  EXPECT_EQ(shown.placement_of("orders").raft_group_of(1), -1);
}

TEST_F(WithRights, rules_are_told_as_they_were_created) {
  const auth::Acl wanted = rule(Permission::allow, Operation::write, ResourceType::topic, "orders");
  EXPECT_EQ(create(wanted, kStranger), ErrorCode::security_disabled);
  EXPECT_EQ(create(wanted), ErrorCode::none);
  EXPECT_EQ(create(wanted), ErrorCode::none) << "it is there already";
  auth::Acl wrong = wanted;
  wrong.principal = "ann";
  EXPECT_EQ(create(wrong), ErrorCode::invalid_request);
  wire::DescribeAclsRequest request;
  request.resource_type_filter = request.operation = request.permission_type = 1;  // any
  request.pattern_type_filter = 2;                                                 // what counts for the name
  request.resource_name_filter = "orders";
  const auto answer = by<wire::DescribeAclsResponse>(kAdministrator, request, 3);
  ASSERT_EQ(answer.resources.size(), 1u);
  EXPECT_EQ(answer.resources[0].resource_name, "orders");
  ASSERT_EQ(answer.resources[0].acls.size(), 1u);
  EXPECT_EQ(answer.resources[0].acls[0].principal, "User:ANONYMOUS");
  EXPECT_EQ(answer.resources[0].acls[0].operation, std::to_underlying(Operation::write));
  EXPECT_EQ(remove_all(Permission::allow), 1u);
  EXPECT_EQ(remove_all(Permission::allow), 0u);
}

}  // namespace
}  // namespace esc::broker::test
