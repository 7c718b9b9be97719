// acl list, allow, deny, remove: who may do what.
#include <fmt/format.h>

#include <map>
#include <tuple>
#include <utility>

#include "administrator.h"
#include "commands.h"
#include "esc/client/acls.h"
#include "esc/wire/api/create_acls.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_users.h"
#include "json.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

using Acls = std::set<auth::Acl>;

wire::AclFilter filter_for(const AclResource& resource) {
  const bool is_any = resource.type == auth::ResourceType::any;
  return {.resource_type_filter = std::to_underlying(resource.type),
          .resource_name_filter = is_any ? wire::NullableString() : resource.name,
          .pattern_type_filter = std::to_underlying(resource.pattern),
          .operation = std::to_underlying(auth::Operation::any),
          .permission_type = std::to_underlying(auth::Permission::any)};
}

// `may_have_none`: a Kafka without an authorizer knows no rules, and says so by an error.
Status add_matching(Client& client, const wire::AclFilter& filter, Acls& rules, bool may_have_none = false) {
  const auto reply = client.call<wire::DescribeAclsResponse>(wire::DescribeAclsRequest{filter});
  if (!reply) return std::unexpected(reply.error());
  const wire::DescribeAclsResponse& answer = reply->message;
  if (may_have_none && answer.error_code == wire::ErrorCode::security_disabled) return {};
  if (answer.error_code != wire::ErrorCode::none)
    return std::unexpected(
        server_error("cannot list ACLs", answer.error_code, answer.error_message.value_or("")));
  rules.merge(client::acls_in(answer));
  return {};
}

AclResource anything() {
  return {auth::ResourceType::any, auth::PatternType::any, ""};
}

// Returns the principals whose ACLs apply to this one. Kafka has no DescribeUsers, and no user groups.
Result<std::set<std::string>> principals_for(Client& client, const std::string& principal) {
  std::set<std::string> principals{principal, std::string(auth::kAllUsers)};
  if (!principal.starts_with(auth::kPrincipalPrefix)) return principals;
  const auto kind = identify_server(client);
  if (!kind) return std::unexpected(kind.error());
  if (!kind->is_escd) return principals;
  const auto reply = describe_user(client, std::string_view(principal).substr(auth::kPrincipalPrefix.size()));
  if (!reply) return std::unexpected(reply.error());
  for (const auto& user : reply->message.users) {
    for (const std::string_view group : user.groups)
      principals.insert(fmt::format("{}{}", auth::kGroupPrefix, group));
  }
  return principals;
}

// What was done to them, as a member of the JSON document and as a heading; the latter may be empty.
struct Title {
  const char* member;
  const char* heading;
};

// By user. Rules that differ in their operation only are one line.
void print_acls(const Options& options, const Title& title, const Acls& rules) {
  using Line = std::tuple<std::string, AclResource, std::string, auth::Permission>;
  std::map<Line, std::vector<std::string>> lines;
  for (const auth::Acl& acl : rules)
    lines[{principal_text(acl.principal), {acl.type, acl.pattern, acl.resource}, acl.host, acl.permission}]
        .push_back(operation_text(acl.operation));
  Json items = Json::array();
  Table table({{"USER"}, {"PERMISSION"}, {"OPERATIONS"}, {"RESOURCE"}, {"HOST"}});
  for (const auto& [line, operations] : lines) {
    const auto& [user, resource, host, permission] = line;
    const char* const acl = permission == auth::Permission::deny ? "deny" : "allow";
    const bool is_prefix = resource.pattern == auth::PatternType::prefixed;
    Json item = Json::object();
    item.set("user", user).set("rule", acl).set("operations", json_array(operations));
    item.set("type", type_text(resource.type)).set("name", resource.name);
    items.push(item.set("pattern", is_prefix ? "prefixed" : "literal").set("host", host));
    table.add({user, acl, fmt::format("{}", fmt::join(operations, ", ")), resource_text(resource), host});
  }
  if (options.output == Output::json) {
    fmt::print("{}\n", Json::object().set(title.member, std::move(items)).text());
  } else {
    fmt::print("{}{}", title.heading, table.text());
  }
}

}  // namespace

Status acl_list(const Options& options, const AclWords& about) {
  std::vector<AclResource> resources = resources_in(about);
  // A name means what counts for it, a pattern itself.
  for (AclResource& resource : resources) {
    if (resource.pattern == auth::PatternType::literal && resource.name != auth::kWildcard)
      resource.pattern = auth::PatternType::match;
  }
  const bool is_all = resources.empty();
  if (is_all) resources.push_back(anything());
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  Acls rules;
  for (const AclResource& resource : resources) {
    if (Status status = add_matching(*client, filter_for(resource), rules); !status) return status;
  }
  if (!about.user.empty()) {
    const auto principals = principals_for(*client, principal_in(about.user));
    if (!principals) return std::unexpected(principals.error());
    std::erase_if(rules, [&](const auth::Acl& acl) { return !principals->contains(acl.principal); });
  }
  if (rules.empty() && options.output == Output::table) {
    fmt::print("There are no {}ACLs.\n", about.user.empty() && is_all ? "" : "matching ");
    return {};
  }
  print_acls(options, {"rules", ""}, rules);
  return {};
}

// Kafka with KRaft finalizes metadata.version, escd only other features, and Kafka with ZooKeeper none.
Result<ServerKind> identify_server(Client& client) {
  const auto reply = client.call<wire::ApiVersionsResponse>(
      wire::ApiVersionsRequest{.client_software_name = "esctl", .client_software_version = "1"});
  if (!reply) return std::unexpected(reply.error());
  return ServerKind::of(reply->message);
}

Result<Acls> fetch_acls(Client& client) {
  Acls rules;
  if (Status status = add_matching(client, filter_for(anything()), rules, true); !status)
    return std::unexpected(status.error());
  return rules;
}

Status make_acls(Client& client, std::span<const auth::Acl> rules) {
  std::vector<wire::CreateAclsRequest::Creation> creations;
  for (const auth::Acl& acl : rules)
    creations.push_back({.resource_type = std::to_underlying(acl.type),
                         .resource_name = acl.resource,
                         .resource_pattern_type = std::to_underlying(acl.pattern),
                         .principal = acl.principal,
                         .host = acl.host,
                         .operation = std::to_underlying(acl.operation),
                         .permission_type = std::to_underlying(acl.permission)});
  const auto reply = client.call<wire::CreateAclsResponse>(wire::CreateAclsRequest{.creations = creations});
  if (!reply) return std::unexpected(reply.error());
  for (const auto& result : reply->message.results) {
    if (result.error_code != wire::ErrorCode::none)
      return std::unexpected(
          server_error("cannot create the ACLs", result.error_code, result.error_message.value_or("")));
  }
  return {};
}

Status acl_add(const Options& options, const Acls& rules) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  if (Status status = make_acls(*client, std::vector(rules.begin(), rules.end())); !status) return status;
  print_acls(options, {"added", "Added:\n"}, rules);
  return {};
}

Status acl_remove(const Options& options, const Acls& rules) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  std::vector<wire::AclFilter> filters;
  for (const auth::Acl& acl : rules) {
    wire::AclFilter& filter = filters.emplace_back();
    filter.resource_type_filter = std::to_underlying(acl.type);
    filter.resource_name_filter = acl.resource;
    filter.pattern_type_filter = std::to_underlying(acl.pattern);
    filter.principal_filter = acl.principal;
    filter.host_filter = acl.host;
    filter.operation = std::to_underlying(acl.operation);
    filter.permission_type = std::to_underlying(auth::Permission::any);
  }
  const auto reply = client->call<wire::DeleteAclsResponse>(wire::DeleteAclsRequest{.filters = filters});
  if (!reply) return std::unexpected(reply.error());
  const auto failure = [](wire::ErrorCode code, const wire::NullableString& message) {
    return std::unexpected(server_error("cannot remove the ACLs", code, message.value_or("")));
  };
  Acls removed;
  for (const auto& result : reply->message.filter_results) {
    if (result.error_code != wire::ErrorCode::none) return failure(result.error_code, result.error_message);
    for (const auto& listed_acl : result.matching_acls) {
      if (listed_acl.error_code != wire::ErrorCode::none)
        return failure(listed_acl.error_code, listed_acl.error_message);
      removed.insert(client::acl_from(listed_acl, listed_acl));
    }
  }
  if (removed.empty())
    return fail(Errc::not_found, "there is no such ACL. To see all ACLs, run esctl acl list");
  print_acls(options, {"removed", "Removed:\n"}, removed);
  return {};
}

}  // namespace esc::esctl
