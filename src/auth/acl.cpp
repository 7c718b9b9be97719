#include "esc/auth/acl.h"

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

std::unexpected<Error> reject(std::string message) {
  return fail(Errc::invalid_argument, std::move(message));
}

std::string shortly(std::string_view text) {
  return shown(cut(text, kShownBytesMax));
}

Status check_resource(const Acl& acl) {
  if (acl.type < ResourceType::topic || acl.type > ResourceType::user)
    return reject("an ACL needs a resource type, such as Topic, Group, Cluster or TransactionalId");
  if (acl.pattern != PatternType::literal && acl.pattern != PatternType::prefixed)
    return reject("the pattern type of an ACL must be literal or prefixed");
  if (acl.resource.empty()) return reject("an ACL needs a resource name or *");
  if (acl.resource.size() > kResourceBytesMax)
    return reject("the resource name of an ACL can have at most " + std::to_string(kResourceBytesMax) +
                  " bytes");
  if (acl.type == ResourceType::cluster && acl.resource != kClusterName)
    return reject("the cluster resource must be named " + std::string(kClusterName) + " in ACLs, not " +
                  shortly(acl.resource));
  return {};
}

Status check_principal(std::string_view principal) {
  if (!principal.contains(':'))
    return reject("the principal of an ACL must have the form User:NAME or Group:NAME, not " +
                  shortly(principal));
  const std::string_view prefix = principal.starts_with(kGroupPrefix) ? kGroupPrefix : kPrincipalPrefix;
  if (principal.size() > prefix.size() + kNameBytesMax)
    return reject("the name of a user or user group can have at most " + std::to_string(kNameBytesMax) +
                  " bytes");
  return {};
}

Status check_host(std::string_view host) {
  if (host.empty() || host.size() > kHostBytesMax)
    return reject("the host of an ACL must have 1 to " + std::to_string(kHostBytesMax) +
                  " bytes; * means all hosts");
  if (host.contains('/') && !IpRange::parse(host))
    return reject(shortly(host) + " is not a CIDR range such as 10.0.0.0/8 or 2001:db8::/32");
  if (const auto canonical = canonical_host(host); canonical && *canonical != host)
    return reject("the host " + shortly(host) + " must be written as " + *canonical + " in ACLs");
  return {};
}

bool names_match(const AclFilter& filter, const Acl& acl) {
  if (filter.pattern != PatternType::any && filter.pattern != PatternType::match &&
      filter.pattern != acl.pattern)
    return false;
  if (!filter.resource || *filter.resource == acl.resource) return true;
  if (filter.pattern != PatternType::match) return false;
  return acl.pattern == PatternType::prefixed ? filter.resource->starts_with(acl.resource)
                                              : acl.resource == kWildcard;
}

}  // namespace

std::string type_text(ResourceType type) {
  switch (type) {
    case ResourceType::topic: return "topic";
    case ResourceType::group: return "group";
    case ResourceType::cluster: return "cluster";
    case ResourceType::transactional_id: return "transactional id";
    case ResourceType::delegation_token: return "delegation token";
    case ResourceType::user: return "user";
    case ResourceType::any: break;
  }
  return "type " + std::to_string(std::to_underlying(type));
}

std::string resource_text(ResourceType type, PatternType pattern, const std::string& name) {
  if (type == ResourceType::cluster) return type_text(type);
  if (pattern == PatternType::prefixed) return type_text(type) + "s " + name + "*";
  return name == kWildcard ? "all " + type_text(type) + "s" : type_text(type) + " " + name;
}

Status check(const Acl& acl) {
  if (Status status = check_resource(acl); !status) return status;
  if (Status status = check_principal(acl.principal); !status) return status;
  if (Status status = check_host(acl.host); !status) return status;
  if (acl.operation < Operation::all || acl.operation > Operation::two_phase_commit)
    return reject("an ACL needs an operation, such as Read, Write or All");
  if (acl.permission != Permission::allow && acl.permission != Permission::deny)
    return reject("the permission type of an ACL must be Allow or Deny");
  return {};
}

Status check_effective(const Acl& acl) {
  if (Status status = check(acl); !status) return status;
  if (is_for_group(acl)) {
    if (Status status = check_group_name(acl.principal.substr(kGroupPrefix.size())); !status) return status;
  } else if (!acl.principal.starts_with(kPrincipalPrefix) || acl.principal == kPrincipalPrefix) {
    return reject("an ACL applies to User:NAME, User:* or Group:NAME, not to " + shortly(acl.principal));
  }
  if (acl.host != kWildcard && !has_host_range(acl) && !canonical_host(acl.host))
    return reject("the host of an ACL must be an IP address, a CIDR range or *, not " + shortly(acl.host));
  if (is_cluster_delete(acl)) return {};
  const std::uint32_t known = operations_of(acl.type);
  if (known == 0 || ((known | bit(Operation::all)) & bit(acl.operation)) == 0) {
    return reject("no request needs " + std::string(name_of(acl.operation)) + " on a resource of type " +
                  std::string(name_of(acl.type)));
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

bool matches(const AclFilter& filter, const Acl& acl) {
  return (filter.type == ResourceType::any || filter.type == acl.type) && names_match(filter, acl) &&
         (!filter.principal || *filter.principal == acl.principal) &&
         (!filter.host || *filter.host == acl.host) &&
         (filter.operation == Operation::any || filter.operation == acl.operation) &&
         (filter.permission == Permission::any || filter.permission == acl.permission);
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
