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

using Rules = std::set<auth::Rule>;

wire::AclFilter filter_for(const AclResource& resource) {
  const bool is_any = resource.type == auth::ResourceType::any;
  return {.resource_type_filter = std::to_underlying(resource.type),
          .resource_name_filter = is_any ? wire::NullableString() : resource.name,
          .pattern_type_filter = std::to_underlying(resource.pattern),
          .operation = std::to_underlying(auth::Operation::any),
          .permission_type = std::to_underlying(auth::Permission::any)};
}

// `may_have_none`: a Kafka without an authorizer knows no rules, and says so by an error.
Status add_matching(Client& client, const wire::AclFilter& filter, Rules& rules, bool may_have_none = false) {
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
  std::set<std::string> principals{principal, std::string(auth::kEverybody)};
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
void print_rules(const Options& options, const Title& title, const Rules& rules) {
  using Line = std::tuple<std::string, AclResource, std::string, auth::Permission>;
  std::map<Line, std::vector<std::string>> lines;
  for (const auth::Rule& rule : rules)
    lines[{principal_text(rule.principal),
           {rule.type, rule.pattern, rule.resource},
           rule.host,
           rule.permission}]
        .push_back(operation_text(rule.operation));
  Json items = Json::array();
  Table table({{"USER"}, {"PERMISSION"}, {"OPERATIONS"}, {"RESOURCE"}, {"HOST"}});
  for (const auto& [line, operations] : lines) {
    const auto& [user, resource, host, permission] = line;
    const char* const rule = permission == auth::Permission::deny ? "deny" : "allow";
    const bool is_prefix = resource.pattern == auth::PatternType::prefixed;
    Json names = Json::array();
    for (const std::string& each : operations) names.push(each);
    Json item = Json::object();
    item.set("user", user).set("rule", rule).set("operations", std::move(names));
    item.set("type", type_text(resource.type)).set("name", resource.name);
    items.push(item.set("pattern", is_prefix ? "prefixed" : "literal").set("host", host));
    table.add({user, rule, fmt::format("{}", fmt::join(operations, ", ")), resource_text(resource), host});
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
  Rules rules;
  for (const AclResource& resource : resources) {
    if (Status status = add_matching(*client, filter_for(resource), rules); !status) return status;
  }
  if (!about.user.empty()) {
    const auto principals = principals_for(*client, principal_in(about.user));
    if (!principals) return std::unexpected(principals.error());
    std::erase_if(rules, [&](const auth::Rule& rule) { return !principals->contains(rule.principal); });
  }
  if (rules.empty() && options.output == Output::table) {
    fmt::print("There are no {}ACLs.\n", about.user.empty() && is_all ? "" : "matching ");
    return {};
  }
  print_rules(options, {"rules", ""}, rules);
  return {};
}

// Kafka with KRaft finalizes metadata.version, escd only other features, and Kafka with ZooKeeper none.
Result<ServerKind> identify_server(Client& client) {
  const auto reply = client.call<wire::ApiVersionsResponse>(
      wire::ApiVersionsRequest{.client_software_name = "esctl", .client_software_version = "1"});
  if (!reply) return std::unexpected(reply.error());
  for (const auto& feature : reply->message.finalized_features)
    if (feature.name == "metadata.version") return ServerKind{.metadata_version = feature.max_version_level};
  return ServerKind{.is_escd = !reply->message.finalized_features.empty()};
}

Result<Rules> rules_of(Client& client) {
  Rules rules;
  if (Status status = add_matching(client, filter_for(anything()), rules, true); !status)
    return std::unexpected(status.error());
  return rules;
}

Status make_rules(Client& client, std::span<const auth::Rule> rules) {
  std::vector<wire::CreateAclsRequest::Creation> creations;
  for (const auth::Rule& rule : rules)
    creations.push_back({.resource_type = std::to_underlying(rule.type),
                         .resource_name = rule.resource,
                         .resource_pattern_type = std::to_underlying(rule.pattern),
                         .principal = rule.principal,
                         .host = rule.host,
                         .operation = std::to_underlying(rule.operation),
                         .permission_type = std::to_underlying(rule.permission)});
  const auto reply = client.call<wire::CreateAclsResponse>(wire::CreateAclsRequest{.creations = creations});
  if (!reply) return std::unexpected(reply.error());
  for (const auto& result : reply->message.results) {
    if (result.error_code != wire::ErrorCode::none)
      return std::unexpected(
          server_error("cannot create the ACLs", result.error_code, result.error_message.value_or("")));
  }
  return {};
}

Status acl_add(const Options& options, const Rules& rules) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  if (Status status = make_rules(*client, std::vector(rules.begin(), rules.end())); !status) return status;
  print_rules(options, {"added", "Added:\n"}, rules);
  return {};
}

Status acl_remove(const Options& options, const Rules& rules) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  std::vector<wire::AclFilter> filters;
  for (const auth::Rule& rule : rules) {
    wire::AclFilter& filter = filters.emplace_back();
    filter.resource_type_filter = std::to_underlying(rule.type);
    filter.resource_name_filter = rule.resource;
    filter.pattern_type_filter = std::to_underlying(rule.pattern);
    filter.principal_filter = rule.principal;
    filter.host_filter = rule.host;
    filter.operation = std::to_underlying(rule.operation);
    filter.permission_type = std::to_underlying(auth::Permission::any);
  }
  const auto reply = client->call<wire::DeleteAclsResponse>(wire::DeleteAclsRequest{.filters = filters});
  if (!reply) return std::unexpected(reply.error());
  const auto failure = [](wire::ErrorCode code, const wire::NullableString& message) {
    return std::unexpected(server_error("cannot remove the ACLs", code, message.value_or("")));
  };
  Rules removed;
  for (const auto& result : reply->message.filter_results) {
    if (result.error_code != wire::ErrorCode::none) return failure(result.error_code, result.error_message);
    for (const auto& acl : result.matching_acls) {
      if (acl.error_code != wire::ErrorCode::none) return failure(acl.error_code, acl.error_message);
      removed.insert(client::acl_from(acl, acl));
    }
  }
  if (removed.empty())
    return fail(Errc::not_found, "there is no such ACL. To see all ACLs, run esctl acl list");
  print_rules(options, {"removed", "Removed:\n"}, removed);
  return {};
}

}  // namespace esc::esctl
