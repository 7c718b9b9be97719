// Rights, and their twin: it looks at every rule for each question, as Kafka's documentation tells it. Rules
// and questions come from few names, so that they often meet.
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

#include "esc/auth/rights.h"
#include "esc/auth/rule.h"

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

struct Question {
  std::string principal;
  std::string host;
  ResourceType type{};
  std::string name;
};

// Each principal gets its rules at once, as on a node.
inline Rights rights_by(const std::vector<Rule>& rules) {
  std::map<std::string, std::set<Rule>> by_principal;
  for (const Rule& rule : rules) by_principal[rule.principal].insert(rule);
  Rights rights;
  for (const auto& [principal, of_principal] : by_principal) rights.set(principal, of_principal);
  return rights;
}

class NaiveRights {
 public:
  explicit NaiveRights(std::vector<Rule> rules) : rules_(std::move(rules)) {}

  [[nodiscard]] bool allows(const Question& asked, Operation operation) const {
    const auto any_says = [&](Permission permission) {
      return std::ranges::any_of(rules_, [&](const Rule& rule) {
        return rule.permission == permission && is_about(rule, asked) && covers(rule, operation);
      });
    };
    return any_says(Permission::allow) && !any_says(Permission::deny);
  }

  // If there is a name at all, one is in a rule, or begins with one and goes on as no rule does.
  [[nodiscard]] bool allows_any(Question asked, Operation operation) const {
    return std::ranges::any_of(rules_, [&](const Rule& rule) {
      if (rule.type != asked.type) return false;
      const std::string start = rule.resource == kWildcard ? "" : rule.resource;
      asked.name = start + (rule.pattern == PatternType::prefixed || start.empty() ? "~" : "");
      return allows(asked, operation);
    });
  }

  [[nodiscard]] static bool names(const Rule& rule, std::string_view name) {
    if (rule.pattern == PatternType::prefixed) return name.starts_with(rule.resource);
    return rule.resource == "*" || rule.resource == name;
  }

 private:
  [[nodiscard]] static bool is_about(const Rule& rule, const Question& asked) {
    return rule.type == asked.type && names(rule, asked.name) &&
           (rule.principal == "User:*" || rule.principal == asked.principal) &&
           (rule.host == "*" || rule.host == asked.host ||
            std::ranges::any_of(kRanges, [&](const auto& range) {
              return range[0] == rule.host && (range[1] == asked.host || range[2] == asked.host);
            }));
  }

  [[nodiscard]] static bool covers(const Rule& rule, Operation operation) {
    if (rule.operation == Operation::all || rule.operation == operation) return true;
    if (rule.permission == Permission::deny) return false;
    switch (rule.operation) {
      case Operation::read:
      case Operation::write:
      case Operation::remove:
      case Operation::alter: return operation == Operation::describe;
      case Operation::alter_configs: return operation == Operation::describe_configs;
      default: return false;
    }
  }

  std::vector<Rule> rules_;
};

// `pick(n)` chooses a number below n.
std::string some_name(ResourceType type, auto& pick) {
  if (type == ResourceType::cluster) return std::string(kClusterName);
  constexpr std::array<char, 3> kLetters = {'a', 'b', '\xff'};
  std::string name;
  for (std::size_t length = 1 + pick(4); length > 0; --length) name += kLetters[pick(kLetters.size())];
  return name;
}

Question some_question(auto& pick) {
  Question asked;
  asked.principal = std::array{"User:ann", "User:bob", "User:eve"}[pick(3)];
  asked.host = std::array{"10.0.0.1", "10.0.0.2", "::1"}[pick(3)];
  asked.type = kTypes[pick(kTypes.size())];
  asked.name = some_name(asked.type, pick);
  return asked;
}

Rule some_rule(auto& pick) {
  const Question about = some_question(pick);
  Rule rule;
  rule.type = about.type;
  rule.pattern = pick(2) == 0 ? PatternType::literal : PatternType::prefixed;
  rule.resource = about.name;
  if (rule.type != ResourceType::cluster && rule.pattern == PatternType::literal && pick(6) == 0)
    rule.resource = "*";
  rule.principal = pick(3) == 0 ? "User:*" : about.principal;
  rule.host = pick(3) == 0 ? about.host : "*";
  if (pick(4) == 0) rule.host = kRanges[pick(kRanges.size())][0];
  rule.operation = kOperations[pick(kOperations.size())];
  if ((operations_of(rule.type) & bit(rule.operation)) == 0) rule.operation = Operation::all;
  rule.permission = pick(3) == 0 ? Permission::deny : Permission::allow;
  return rule;
}

}  // namespace esc::auth::test
