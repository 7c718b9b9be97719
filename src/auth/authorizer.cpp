#include "esc/auth/authorizer.h"

#include <algorithm>
#include <iterator>
#include <vector>

namespace esc::auth {
namespace {

constexpr std::uint32_t kEveryOperation = ~std::uint32_t{0};
constexpr std::uint32_t kImplyDescribe =
    bit(Operation::read) | bit(Operation::write) | bit(Operation::remove) | bit(Operation::alter);

std::uint32_t denied_by(Operation operation) {
  return operation == Operation::all ? kEveryOperation : bit(operation);
}

std::uint32_t allowed_by(Operation operation) {
  std::uint32_t operations = denied_by(operation);
  if ((operations & kImplyDescribe) != 0) operations |= bit(Operation::describe);
  if (operation == Operation::alter_configs) operations |= bit(Operation::describe_configs);
  return operations;
}

}  // namespace

void Authorizer::for_each_match(const Principals& client, std::string_view host, ResourceType type,
                                auto visit) const {
  const auto visit_entry = [&visit](const auto& map, const auto& key) {
    if (const auto found = map.find(key); found != map.end()) visit(found->second);
  };
  client.for_each([&](std::string_view name) {
    const auto found = principals_.find(name);
    if (found == principals_.end()) return;
    const Hosts& hosts = found->second;
    for (const std::string_view exact : {host, kWildcard}) visit_entry(hosts.exact, std::tuple(type, exact));
    if (hosts.ranges.empty()) return;
    const auto address = IpRange::of_address(host);
    if (!address) return;
    for (const std::uint8_t bits : hosts.prefix_bits)
      if (bits <= address->prefix_bits)
        visit_entry(hosts.ranges, std::tuple(type, address->widened_to(bits)));
  });
}

std::uint32_t Authorizer::operations(const Principals& client, std::string_view host, ResourceType type,
                                     std::string_view name) const {
  return all_operations(client, host, type, name) & operations_of(type);
}

std::uint32_t Authorizer::all_operations(const Principals& client, std::string_view host, ResourceType type,
                                         std::string_view name) const {
  Marks marks;
  for_each_match(client, host, type, [&](const Names& names) {
    marks.add(names.of_prefix(name));
    marks.add(names.of_literal(name));
  });
  return marks.allowed & ~marks.denied;
}

bool Authorizer::any_resource(const Principals& client, std::string_view host, ResourceType type,
                              Operation operation) const {
  const std::uint32_t wanted = bit(operation) & operations_of(type);
  std::vector<const Names*> found;
  for_each_match(client, host, type, [&found](const Names& names) { found.push_back(&names); });
  // With `prefixed`, the result is about all resources whose names begin with `name`.
  const auto is_denied = [&](std::string_view name, bool prefixed) {
    return std::ranges::any_of(found, [&](const Names* names) {
      return (names->of_prefix(name).denied & wanted) != 0 ||
             (!prefixed && (names->of_literal(name).denied & wanted) != 0);
    });
  };
  if (is_denied("", true)) return false;
  const auto is_allowed = [&](const auto& named, bool prefixed) {
    const auto& [name, marks] = named;
    return (marks.allowed & wanted) != 0 && !is_denied(name, prefixed);
  };
  return std::ranges::any_of(found, [&](const Names* names) {
    return (names->allowed & wanted) != 0 &&
           (std::ranges::any_of(names->prefixes,
                                [&](const auto& prefix) { return is_allowed(prefix, true); }) ||
            std::ranges::any_of(names->literals,
                                [&](const auto& literal) { return is_allowed(literal, false); }));
  });
}

void Authorizer::set(std::string_view principal, const std::set<Acl>& rules) {
  if (const auto known = principals_.find(principal); known != principals_.end()) principals_.erase(known);
  if (rules.empty()) return;
  Hosts& hosts = principals_[std::string(principal)];
  for (const Acl& acl : rules) {
    if (const auto range = IpRange::parse(acl.host)) {
      hosts.ranges[{acl.type, *range}].add(acl);
      hosts.prefix_bits.insert(range->prefix_bits);
    } else {
      hosts.exact[{acl.type, acl.host}].add(acl);
    }
  }
  for (auto& [key, names] : hosts.exact) names.complete();
  for (auto& [key, names] : hosts.ranges) names.complete();
}

void Authorizer::Names::add(const Acl& acl) {
  const Marks marks = acl.permission == Permission::allow ? Marks{.allowed = allowed_by(acl.operation)}
                                                          : Marks{.denied = denied_by(acl.operation)};
  allowed |= marks.allowed;
  if (acl.pattern == PatternType::prefixed) {
    prefixes[acl.resource].add(marks);
  } else if (acl.resource == kWildcard) {
    prefixes[""].add(marks);
  } else {
    literals[acl.resource].add(marks);
  }
}

void Authorizer::Names::complete() {
  // The shorter prefixes that cover a prefix sort before it.
  for (auto& [prefix, marks] : prefixes) {
    if (!prefix.empty()) marks.add(of_prefix(std::string_view(prefix).substr(0, prefix.size() - 1)));
  }
}

Authorizer::Marks Authorizer::Names::of_literal(std::string_view name) const {
  const auto literal = literals.find(name);
  return literal == literals.end() ? Marks{} : literal->second;
}

// Returns the marks of the longest stored prefix of `name`. It examines the last entry that does not sort
// after the name. If that entry is not a prefix, any matching prefix lies within the part that the two have
// in common, so the search repeats with that part.
Authorizer::Marks Authorizer::Names::of_prefix(std::string_view name) const {
  for (;;) {
    const auto after = prefixes.upper_bound(name);
    if (after == prefixes.begin()) return {};
    const auto& [prefix, marks] = *std::prev(after);
    if (name.starts_with(prefix)) return marks;
    name = name.substr(0, static_cast<std::size_t>(std::ranges::mismatch(name, prefix).in1 - name.begin()));
  }
}

}  // namespace esc::auth
