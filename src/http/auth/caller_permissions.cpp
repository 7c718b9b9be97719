#include "caller_permissions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "../services.h"
#include "esc/async_client/configs.h"
#include "esc/auth/user_group.h"
#include "esc/client/acls.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_users.h"

namespace esc::http {

namespace {

constexpr Nanos kPermissionsTimeout = 2 * kSecond;

// This function and the next two return nothing if the request fails.
Task<std::optional<std::string>> read_setting(const Kafka::Lease& broker, std::int32_t node,
                                              wire::String key) {
  const std::string name = std::to_string(node);
  const wire::DescribeConfigsRequest::Resource resource{
      .resource_type = async_client::ConfigOwner::kBroker,
      .resource_name = name,
      .configuration_keys = wire::Array<wire::String>(&key, 1)};
  const wire::DescribeConfigsRequest request{.resources = {&resource, 1}};
  const auto reply = co_await broker->call<wire::DescribeConfigsResponse>(request, kPermissionsTimeout);
  if (!reply || async_client::code_of_one(reply->message.results) != wire::ErrorCode::none)
    co_return std::nullopt;
  for (const auto& config : reply->message.results[0].configs) {
    if (config.name == key) co_return std::string(config.value.value_or(""));
  }
  co_return std::nullopt;
}

struct UserGroups {
  bool administrator = false;
  std::vector<std::string> groups;  // the principals of the user groups
};

Task<std::optional<UserGroups>> read_membership(const Kafka::Lease& broker,
                                                const async_client::Caller& caller,
                                                const SiteOptions& options) {
  UserGroups membership;
  if (const auto& groups = caller.token_groups) {
    const auto setting = co_await read_setting(broker, options.node, "kafka.administrators");
    if (!setting) co_return std::nullopt;
    const auto administrators = auth::parse_group_principals(*setting);
    membership.administrator =
        administrators && std::ranges::find_first_of(*groups, *administrators) != groups->end();
    membership.groups = auth::group_principals(*groups);
    co_return std::move(membership);
  }
  const wire::String user = caller.user;
  wire::DescribeUsersRequest request;
  request.users = wire::Array<wire::String>(&user, 1);
  const auto reply = co_await broker->call<wire::DescribeUsersResponse>(request, kPermissionsTimeout);
  if (!reply || reply->message.users.size() != 1) co_return std::nullopt;
  const auto& found = reply->message.users[0];
  const std::vector<std::string> names(found.groups.begin(), found.groups.end());
  membership.administrator = found.administrator;
  membership.groups = auth::group_principals(names);
  co_return std::move(membership);
}

Task<std::optional<std::set<auth::Acl>>> read_acls(const Kafka::Lease& broker, std::string_view principal) {
  wire::DescribeAclsRequest request;
  request.resource_type_filter = std::to_underlying(auth::ResourceType::any);
  request.pattern_type_filter = std::to_underlying(auth::PatternType::any);
  request.principal_filter = principal;
  request.operation = std::to_underlying(auth::Operation::any);
  request.permission_type = std::to_underlying(auth::Permission::any);
  const auto reply = co_await broker->call<wire::DescribeAclsResponse>(request, kPermissionsTimeout);
  if (!reply || reply->message.error_code != wire::ErrorCode::none) co_return std::nullopt;
  co_return client::acls_in(reply->message);
}

Task<std::optional<monitor::Permissions>> read_permissions(SharedServices& shared_services,
                                                           const async_client::Caller& caller) {
  if (!shared_services.options.requires_authentication()) co_return monitor::Permissions::unrestricted();
  const auto broker = co_await shared_services.nodes.connect(shared_services.options.kafka_address());
  if (!broker) co_return std::nullopt;
  const auto membership = co_await read_membership(*broker, caller, shared_services.options);
  if (!membership) co_return std::nullopt;
  if (membership->administrator) co_return monitor::Permissions::unrestricted();
  const auto mode = co_await read_setting(*broker, shared_services.options.node, "kafka.authorization");
  if (!mode) co_return std::nullopt;
  if (mode == "off" || mode == "observe") co_return monitor::Permissions::unrestricted();
  std::vector<std::string> principals = membership->groups;
  principals.push_back(monitor::principal_of(caller));
  principals.emplace_back(auth::kAllUsers);
  std::set<auth::Acl> acls;
  for (const std::string& principal : principals) {
    auto own = co_await read_acls(*broker, principal);
    if (!own) co_return std::nullopt;
    acls.merge(*own);
  }
  co_return monitor::Permissions(caller, membership->groups, acls);
}

}  // namespace

Task<std::shared_ptr<const monitor::Permissions>> permissions_of(Services& services) {
  auto current = co_await read_permissions(services.shared_services, services.kafka.caller());
  if (current) services.last_permissions = std::make_shared<const monitor::Permissions>(std::move(*current));
  co_return services.last_permissions;
}

}  // namespace esc::http
