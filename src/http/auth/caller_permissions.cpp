#include "caller_permissions.h"

#include <optional>
#include <utility>

#include "../services.h"
#include "esc/async_client/configs.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_users.h"

namespace esc::http {

namespace {

constexpr Nanos kPermissionsTimeout = 2 * kSecond;

// This function and the next two return nothing if the request fails.
Task<std::optional<bool>> read_enforcement(const Kafka::Lease& broker, std::int32_t node) {
  const std::string name = std::to_string(node);
  const wire::String key = "kafka.rights";
  const wire::DescribeConfigsRequest::Resource resource{
      .resource_type = async_client::ConfigOwner::kBroker,
      .resource_name = name,
      .configuration_keys = wire::Array<wire::String>(&key, 1)};
  const wire::DescribeConfigsRequest request{.resources = {&resource, 1}};
  const auto reply = co_await broker->call<wire::DescribeConfigsResponse>(request, kPermissionsTimeout);
  if (!reply || async_client::code_of_one(reply->message.results) != wire::ErrorCode::none)
    co_return std::nullopt;
  for (const auto& config : reply->message.results[0].configs) {
    if (config.name == key) co_return config.value != "off" && config.value != "observe";
  }
  co_return std::nullopt;
}

Task<std::optional<bool>> read_administrator(const Kafka::Lease& broker, wire::String user) {
  wire::DescribeUsersRequest request;
  request.users = wire::Array<wire::String>(&user, 1);
  const auto reply = co_await broker->call<wire::DescribeUsersResponse>(request, kPermissionsTimeout);
  if (!reply || reply->message.users.size() != 1) co_return std::nullopt;
  co_return reply->message.users[0].administrator;
}

Task<std::optional<std::set<auth::Rule>>> read_acls(const Kafka::Lease& broker, std::string_view principal) {
  wire::DescribeAclsRequest request;
  request.resource_type_filter = std::to_underlying(auth::ResourceType::any);
  request.pattern_type_filter = std::to_underlying(auth::PatternType::any);
  request.principal_filter = principal;
  request.operation = std::to_underlying(auth::Operation::any);
  request.permission_type = std::to_underlying(auth::Permission::any);
  const auto reply = co_await broker->call<wire::DescribeAclsResponse>(request, kPermissionsTimeout);
  if (!reply || reply->message.error_code != wire::ErrorCode::none) co_return std::nullopt;
  std::set<auth::Rule> acls;
  for (const auto& resource : reply->message.resources) {
    for (const auto& acl : resource.acls) {
      acls.insert({.type = static_cast<auth::ResourceType>(resource.resource_type),
                   .pattern = static_cast<auth::PatternType>(resource.pattern_type),
                   .resource = std::string(resource.resource_name),
                   .principal = std::string(principal),
                   .host = std::string(acl.host),
                   .operation = static_cast<auth::Operation>(acl.operation),
                   .permission = static_cast<auth::Permission>(acl.permission_type)});
    }
  }
  co_return std::move(acls);
}

Task<std::optional<monitor::Permissions>> read_permissions(House& house, const async_client::Caller& caller) {
  if (!house.options.needs_login()) co_return monitor::Permissions::unrestricted();
  const auto broker = co_await house.nodes.connect(house.options.kafka_address());
  if (!broker) co_return std::nullopt;
  const auto administrator = co_await read_administrator(*broker, caller.user);
  if (!administrator) co_return std::nullopt;
  if (*administrator) co_return monitor::Permissions::unrestricted();
  const auto enforced = co_await read_enforcement(*broker, house.options.node);
  if (!enforced) co_return std::nullopt;
  if (!*enforced) co_return monitor::Permissions::unrestricted();
  const std::string principal = monitor::principal_of(caller);
  const auto own = co_await read_acls(*broker, principal);
  const auto wildcard = co_await read_acls(*broker, auth::kEverybody);
  if (!own || !wildcard) co_return std::nullopt;
  co_return monitor::Permissions(caller, *own, *wildcard);
}

}  // namespace

Task<std::shared_ptr<const monitor::Permissions>> permissions_of(Services& services) {
  auto current = co_await read_permissions(services.house, services.kafka.caller());
  if (current) services.last_permissions = std::make_shared<const monitor::Permissions>(std::move(*current));
  co_return services.last_permissions;
}

}  // namespace esc::http
