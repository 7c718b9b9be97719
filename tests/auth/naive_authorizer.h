// A reference implementation against which tests compare the authorizer. It scans every ACL for each request,
// as Kafka's documentation describes. Random ACLs and requests use few names, so that they often match.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/auth/authorizer.h"

namespace esc::auth::test {

inline constexpr std::array kTypes = {ResourceType::topic, ResourceType::group, ResourceType::cluster,
                                      ResourceType::transactional_id};
inline constexpr std::array kOperations = {
    Operation::read,           Operation::write,
    Operation::create,         Operation::remove,
    Operation::alter,          Operation::describe,
    Operation::cluster_action, Operation::describe_configs,
    Operation::alter_configs,  Operation::idempotent_write,
};

// Each range lists the hosts of some_question() that it contains.
inline constexpr std::array<std::array<std::string_view, 3>, 9> kRanges = {{
    {"0.0.0.0/0", "10.0.0.1", "10.0.0.2"},
    {"10.9.9.9/8", "10.0.0.1", "10.0.0.2"},
    {"10.0.0.0/31", "10.0.0.1"},
    {"10.0.0.3/31", "10.0.0.2"},
    {"10.0.0.2/32", "10.0.0.2"},
    {"10.128.0.0/9"},
    {"::/0", "::1"},
    {"0:0:0:0:0:0:0:0/127", "::1"},
    {"a00::/8"},
}};

struct Query {
  std::string principal;
  std::string host;
  ResourceType type{};
  std::string name;
};

// Each principal gets its rules at once, as on a node.
inline Authorizer rights_by(const std::vector<Acl>& rules) {
  std::map<std::string, std::set<Acl>> by_principal;
  for (const Acl& acl : rules) by_principal[acl.principal].insert(acl);
  Authorizer authorization;
  for (const auto& [principal, of_principal] : by_principal) authorization.set(principal, of_principal);
  return authorization;
}

class NaiveRights {
 public:
  explicit NaiveRights(std::vector<Acl> rules) : rules_(std::move(rules)) {}

  [[nodiscard]] bool allows(const Query& asked, Operation operation) const {
    const auto any_says = [&](Permission permission) {
      return std::ranges::any_of(rules_, [&](const Acl& acl) {
        return acl.permission == permission && is_about(acl, asked) && covers(acl, operation);
      });
    };
    return any_says(Permission::allow) && !any_says(Permission::deny);
  }

  // If there is a name at all, one is in a rule, or begins with one and goes on as no rule does.
  [[nodiscard]] bool allows_any(Query asked, Operation operation) const {
    return std::ranges::any_of(rules_, [&](const Acl& acl) {
      if (acl.type != asked.type) return false;
      const std::string start = acl.resource == kWildcard ? "" : acl.resource;
      asked.name = start + (acl.pattern == PatternType::prefixed || start.empty() ? "~" : "");
      return allows(asked, operation);
    });
  }

  [[nodiscard]] static bool names(const Acl& acl, std::string_view name) {
    if (acl.pattern == PatternType::prefixed) return name.starts_with(acl.resource);
    return acl.resource == "*" || acl.resource == name;
  }

 private:
  [[nodiscard]] static bool is_about(const Acl& acl, const Query& asked) {
    return acl.type == asked.type && names(acl, asked.name) &&
           (acl.principal == "User:*" || acl.principal == asked.principal) &&
           (acl.host == "*" || acl.host == asked.host || std::ranges::any_of(kRanges, [&](const auto& range) {
              return range[0] == acl.host && (range[1] == asked.host || range[2] == asked.host);
            }));
  }

  [[nodiscard]] static bool covers(const Acl& acl, Operation operation) {
    if (acl.operation == Operation::all || acl.operation == operation) return true;
    if (acl.permission == Permission::deny) return false;
    switch (acl.operation) {
      case Operation::read:
      case Operation::write:
      case Operation::remove:
      case Operation::alter: return operation == Operation::describe;
      case Operation::alter_configs: return operation == Operation::describe_configs;
      default: return false;
    }
  }

  std::vector<Acl> rules_;
};

// `pick(n)` chooses a number below n.
std::string some_name(ResourceType type, auto& pick) {
  if (type == ResourceType::cluster) return std::string(kClusterName);
  constexpr std::array<char, 3> kLetters = {'a', 'b', '\xff'};
  std::string name;
  for (std::size_t length = 1 + pick(4); length > 0; --length) name += kLetters[pick(kLetters.size())];
  return name;
}

Query some_question(auto& pick) {
  Query asked;
  asked.principal = std::array{"User:ann", "User:bob", "User:eve"}[pick(3)];
  asked.host = std::array{"10.0.0.1", "10.0.0.2", "::1"}[pick(3)];
  asked.type = kTypes[pick(kTypes.size())];
  asked.name = some_name(asked.type, pick);
  return asked;
}

Acl some_rule(auto& pick) {
  const Query about = some_question(pick);
  Acl acl;
  acl.type = about.type;
  acl.pattern = pick(2) == 0 ? PatternType::literal : PatternType::prefixed;
  acl.resource = about.name;
  if (acl.type != ResourceType::cluster && acl.pattern == PatternType::literal && pick(6) == 0)
    acl.resource = "*";
  acl.principal = pick(3) == 0 ? "User:*" : about.principal;
  acl.host = pick(3) == 0 ? about.host : "*";
  if (pick(4) == 0) acl.host = kRanges[pick(kRanges.size())][0];
  acl.operation = kOperations[pick(kOperations.size())];
  if ((operations_of(acl.type) & bit(acl.operation)) == 0) acl.operation = Operation::all;
  acl.permission = pick(3) == 0 ? Permission::deny : Permission::allow;
  return acl;
}

}  // namespace esc::auth::test
