// A test node that enforces ACLs. Connection 0 is unauthenticated, and connection 1 uses the admin socket.
#pragma once

#include "esc/auth/acl.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/create_acls.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "world.h"

namespace esc::broker::test {

using auth::Operation;
using auth::Permission;
using auth::ResourceType;
using wire::ApiKey;
using wire::ErrorCode;

inline constexpr std::uint32_t kStranger = 0;
inline constexpr std::uint32_t kAdministrator = 1;
inline constexpr std::int8_t kTopicSettings = 2;
inline constexpr std::int8_t kNodeSettings = 4;
inline constexpr std::int8_t kGroupSettings = 32;

inline BrokerOptions with_own_socket() {
  BrokerOptions options;
  options.listener_rules = {{}, {.is_private = true, .of_administrators = true}};
  options.more_listeners.resize(1);
  options.open_addresses = 2;
  return options;
}

// Returns an ACL for unauthenticated clients. By default it covers all resources of the type.
inline auth::Acl rule(Permission permission, Operation operation, ResourceType type, std::string name = "*") {
  if (type == ResourceType::cluster) name = auth::kClusterName;
  return {.type = type,
          .pattern = auth::PatternType::literal,
          .resource = std::move(name),
          .principal = "User:ANONYMOUS",
          .host = "*",
          .operation = operation,
          .permission = permission};
}

// Names the first partition of "orders".
template <class Message>
Message about_orders() {
  static const std::array<typename Message::Partition, 1> kPartitions{};
  static const auto kTopics = [] {
    std::array<typename Message::Topic, 1> topics;
    if constexpr (requires { topics[0].name; })
      topics[0].name = "orders";
    else
      topics[0].topic = "orders";
    topics[0].partitions = kPartitions;
    return topics;
  }();
  Message message;
  message.topics = kTopics;
  return message;
}

struct WithRights : testing::Test {
  void SetUp() override {
    world.lead_with_topic("orders", 1);
    world.finalize();
    ASSERT_TRUE(
        world.turn_until([&] { return world.broker->context().cluster().level() == kFeatureLevelMax; }));
    world.broker->adopt({.listener = ListenerId{1}});
  }

  template <class Reply, class Message>
  Reply by(std::uint32_t connection, const Message& message, std::int16_t version) {
    world.net.collected = connection;
    world.ask(message, version, connection);
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    return world.answer<Reply>(version);
  }
  template <class Reply, class Message>
  Reply ask(const Message& message, std::int16_t version) {
    return by<Reply>(kStranger, message, version);
  }

  ErrorCode configure(std::string_view value, std::uint32_t connection = kAdministrator,
                      std::string_view node = "") {
    using Alter = wire::IncrementalAlterConfigsRequest;
    const std::array configs = {Alter::Resource::Config{.name = "kafka.rights", .value = value}};
    const std::array resources = {
        Alter::Resource{.resource_type = kNodeSettings, .resource_name = node, .configs = configs}};
    return by<wire::IncrementalAlterConfigsResponse>(connection, Alter{.resources = resources}, 1)
        .responses[0]
        .error_code;
  }
  // Somebody who could log in and change the rules.
  void create_administrator() {
    const std::string salted(32, 's');
    const std::array passwords = {wire::AlterUserRequest::Upsertion{
        .mechanism = 1, .iterations = 4096, .salt = as_bytes("salt"), .salted_password = as_bytes(salted)}};
    wire::AlterUserRequest request;
    request.action = wire::AlterUserRequest::kCreate;
    request.name = "root";
    request.administrator = 1;
    request.upsertions = passwords;
    ASSERT_EQ(by<wire::AlterUserResponse>(kAdministrator, request, 0).error_code, ErrorCode::none);
  }
  // The node creates the topic when it has the first entry.
  void enable_audit_topic() { world.broker->context().audit().configure(false, true); }
  void switch_on() {
    create_administrator();
    ASSERT_EQ(configure("on"), ErrorCode::none);
  }

  ErrorCode create(const auth::Acl& wanted, std::uint32_t connection = kAdministrator) {
    const std::array creations = {
        wire::CreateAclsRequest::Creation{.resource_type = std::to_underlying(wanted.type),
                                          .resource_name = wanted.resource,
                                          .resource_pattern_type = std::to_underlying(wanted.pattern),
                                          .principal = wanted.principal,
                                          .host = wanted.host,
                                          .operation = std::to_underlying(wanted.operation),
                                          .permission_type = std::to_underlying(wanted.permission)}};
    const wire::CreateAclsRequest request{.creations = creations};
    return by<wire::CreateAclsResponse>(connection, request, 3).results[0].error_code;
  }
  // Everything that denies, or allows. Returns how many there were.
  std::size_t remove_all(Permission permission) {
    std::array<wire::AclFilter, 1> filters;
    filters[0].resource_type_filter = filters[0].pattern_type_filter = filters[0].operation = 1;  // any
    filters[0].permission_type = std::to_underlying(permission);
    const wire::DeleteAclsRequest request{.filters = filters};
    return by<wire::DeleteAclsResponse>(kAdministrator, request, 3).filter_results[0].matching_acls.size();
  }
  void allow_everything() {
    for (const ResourceType type :
         {ResourceType::topic, ResourceType::group, ResourceType::cluster, ResourceType::transactional_id})
      ASSERT_EQ(create(rule(Permission::allow, Operation::all, type)), ErrorCode::none);
  }

  World world{1, with_own_socket()};
};

}  // namespace esc::broker::test
