#include "esc/auth/rule.h"

#include <arpa/inet.h>

#include <array>
#include <utility>

#include "esc/auth/ip_range.h"
#include "esc/base/text.h"

namespace esc::auth {
namespace {

constexpr std::size_t kShownBytesMax = 100;
constexpr std::size_t kHostBytesMax = 255;

std::string_view name_at(const auto& names, std::int8_t number) {
  return names[number > 0 && number < std::ssize(names) ? static_cast<std::size_t>(number) : 0];
}

std::unexpected<Error> refuse(std::string message) {
  return fail(Errc::invalid_argument, std::move(message));
}

std::string shortly(std::string_view text) {
  return shown(cut(text, kShownBytesMax));
}

Status check_resource(const Rule& rule) {
  if (rule.type < ResourceType::topic || rule.type > ResourceType::user)
    return refuse("an ACL needs a resource type, such as Topic, Group, Cluster or TransactionalId");
  if (rule.pattern != PatternType::literal && rule.pattern != PatternType::prefixed)
    return refuse("the pattern type of an ACL must be literal or prefixed");
  if (rule.resource.empty()) return refuse("an ACL needs a resource name or *");
  if (rule.resource.size() > kResourceBytesMax)
    return refuse("the resource name of an ACL can have at most " + std::to_string(kResourceBytesMax) +
                  " bytes");
  if (rule.type == ResourceType::cluster && rule.resource != kClusterName)
    return refuse("the cluster resource must be named " + std::string(kClusterName) + " in ACLs, not " +
                  shortly(rule.resource));
  return {};
}

Status check_principal(std::string_view principal) {
  if (!principal.contains(':'))
    return refuse("the principal of an ACL must have the form User:NAME or Group:NAME, not " +
                  shortly(principal));
  const std::string_view prefix = principal.starts_with(kGroupPrefix) ? kGroupPrefix : kPrincipalPrefix;
  if (principal.size() > prefix.size() + kNameBytesMax)
    return refuse("the name of a user or user group can have at most " + std::to_string(kNameBytesMax) +
                  " bytes");
  return {};
}

Status check_host(std::string_view host) {
  if (host.empty() || host.size() > kHostBytesMax)
    return refuse("the host of an ACL must have 1 to " + std::to_string(kHostBytesMax) +
                  " bytes; * means all hosts");
  if (host.contains('/') && !IpRange::parse(host))
    return refuse(shortly(host) + " is not a CIDR range such as 10.0.0.0/8 or 2001:db8::/32");
  if (const auto canonical = canonical_host(host); canonical && *canonical != host)
    return refuse("the host " + shortly(host) + " must be written as " + *canonical + " in ACLs");
  return {};
}

bool names_match(const RuleFilter& filter, const Rule& rule) {
  if (filter.pattern != PatternType::any && filter.pattern != PatternType::match &&
      filter.pattern != rule.pattern)
    return false;
  if (!filter.resource || *filter.resource == rule.resource) return true;
  if (filter.pattern != PatternType::match) return false;
  return rule.pattern == PatternType::prefixed ? filter.resource->starts_with(rule.resource)
                                               : rule.resource == kWildcard;
}

}  // namespace

Status check(const Rule& rule) {
  if (Status status = check_resource(rule); !status) return status;
  if (Status status = check_principal(rule.principal); !status) return status;
  if (Status status = check_host(rule.host); !status) return status;
  if (rule.operation < Operation::all || rule.operation > Operation::two_phase_commit)
    return refuse("an ACL needs an operation, such as Read, Write or All");
  if (rule.permission != Permission::allow && rule.permission != Permission::deny)
    return refuse("the permission type of an ACL must be Allow or Deny");
  return {};
}

Status check_effective(const Rule& rule) {
  if (Status status = check(rule); !status) return status;
  if (is_for_group(rule)) {
    if (Status status = check_group_name(rule.principal.substr(kGroupPrefix.size())); !status) return status;
  } else if (!rule.principal.starts_with(kPrincipalPrefix) || rule.principal == kPrincipalPrefix) {
    return refuse("an ACL applies to User:NAME, User:* or Group:NAME, not to " + shortly(rule.principal));
  }
  if (rule.host != kWildcard && !has_host_range(rule) && !canonical_host(rule.host))
    return refuse("the host of an ACL must be an IP address, a CIDR range or *, not " + shortly(rule.host));
  if (is_cluster_delete(rule)) return {};
  const std::uint32_t known = operations_of(rule.type);
  if (known == 0 || ((known | bit(Operation::all)) & bit(rule.operation)) == 0) {
    return refuse("no request needs " + std::string(name_of(rule.operation)) + " on a resource of type " +
                  std::string(name_of(rule.type)));
  }
  return {};
}

std::string_view name_of(Operation operation) {
  static constexpr std::array kNames = {"Unknown",
                                        "Any",
                                        "All",
                                        "Read",
                                        "Write",
                                        "Create",
                                        "Delete",
                                        "Alter",
                                        "Describe",
                                        "ClusterAction",
                                        "DescribeConfigs",
                                        "AlterConfigs",
                                        "IdempotentWrite",
                                        "CreateTokens",
                                        "DescribeTokens",
                                        "TwoPhaseCommit"};
  return name_at(kNames, std::to_underlying(operation));
}

std::string_view name_of(ResourceType type) {
  static constexpr std::array kNames = {
      "Unknown", "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
  return name_at(kNames, std::to_underlying(type));
}

bool matches(const RuleFilter& filter, const Rule& rule) {
  return (filter.type == ResourceType::any || filter.type == rule.type) && names_match(filter, rule) &&
         (!filter.principal || *filter.principal == rule.principal) &&
         (!filter.host || *filter.host == rule.host) &&
         (filter.operation == Operation::any || filter.operation == rule.operation) &&
         (filter.permission == Permission::any || filter.permission == rule.permission);
}

std::uint32_t operations_of(ResourceType type) {
  using enum Operation;
  switch (type) {
    case ResourceType::topic:
      return bit(read) | bit(write) | bit(create) | bit(remove) | bit(alter) | bit(describe) |
             bit(describe_configs) | bit(alter_configs);
    case ResourceType::group:
      return bit(read) | bit(remove) | bit(describe) | bit(describe_configs) | bit(alter_configs);
    case ResourceType::cluster:
      return bit(create) | bit(alter) | bit(describe) | bit(cluster_action) | bit(describe_configs) |
             bit(alter_configs) | bit(idempotent_write);
    case ResourceType::transactional_id: return bit(write) | bit(describe);
    case ResourceType::delegation_token:
    case ResourceType::user:
    case ResourceType::any: break;
  }
  return 0;
}

std::optional<std::string> canonical_host(std::string_view address) {
  const auto parsed = IpRange::of_address(address);
  std::array<char, INET6_ADDRSTRLEN> room{};
  if (!parsed || ::inet_ntop(parsed->is_v6 ? AF_INET6 : AF_INET, parsed->bytes.data(), room.data(),
                             room.size()) == nullptr)
    return std::nullopt;
  return room.data();
}

}  // namespace esc::auth
