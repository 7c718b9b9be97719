// Evaluates ACLs. Every request needs an authorization check, so the ACLs are indexed for fast lookup.
//
// Access is denied by default, and a DENY ACL overrides an ALLOW ACL. Allowing Read, Write, Delete or Alter
// implies Describe, and allowing AlterConfigs implies DescribeConfigs. A denial implies no other denial.
//
// Threading: any number of threads may call the const methods concurrently.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>

#include "esc/auth/acl.h"
#include "esc/auth/ip_range.h"

namespace esc::auth {

// The principals whose ACLs apply to one client.
struct Principals {
  std::string_view user;                  // User:NAME
  std::span<const std::string> groups{};  // Group:NAME

  // Calls `visit` with the user, with User:* and with each user group.
  void for_each(auto visit) const {
    visit(user);
    visit(kAllUsers);
    for (const std::string& group : groups) visit(std::string_view(group));
  }
};

class Authorizer {
 public:
  // Replaces all ACLs of the principal. Each ACL must have passed check(). Indexing a large set takes
  // milliseconds. The time does not depend on how many ACLs other principals have.
  void set(std::string_view principal, const std::set<Acl>& rules);
  // Returns true if an ACL names exactly this principal.
  [[nodiscard]] bool has(std::string_view principal) const { return principals_.contains(principal); }

  // Returns Kafka's "authorized operations" bit field, which is the allowed subset of operations_of(type).
  // The cost grows with the number of the client's user groups, but not with the number of ACLs. `host` must
  // come from canonical_host().
  [[nodiscard]] std::uint32_t operations(const Principals& client, std::string_view host, ResourceType type,
                                         std::string_view name) const;
  // Returns true if the operation is allowed. Unlike operations(), this also works for an operation that is
  // not in operations_of(type), such as Delete on the cluster.
  [[nodiscard]] bool allows(const Principals& client, std::string_view host, ResourceType type,
                            std::string_view name, Operation operation) const {
    return (all_operations(client, host, type, name) & bit(operation)) != 0;
  }
  // Returns true if the ACLs allow the operation for at least one resource name or prefix of this type. The
  // resource need not exist. The call normally takes microseconds. It takes milliseconds if DENY ACLs
  // override thousands of ALLOW ACLs.
  [[nodiscard]] bool any_resource(const Principals& client, std::string_view host, ResourceType type,
                                  Operation operation) const;

 private:
  // Bit sets of operations. An operation that is in both sets is denied.
  struct Marks {
    std::uint32_t allowed = 0;
    std::uint32_t denied = 0;
    void add(const Marks& other) {
      allowed |= other.allowed;
      denied |= other.denied;
    }
  };
  struct TextHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
  };
  template <class T>
  using ByText = std::unordered_map<std::string, T, TextHash, std::equal_to<>>;

  // The ACLs for one principal, resource type and host, indexed by resource name.
  struct Names {
    ByText<Marks> literals;
    // The prefixed ACLs. Each entry also includes the operations of the shorter prefixes that match it. For
    // example, the entry "ab" includes those of "a". The resource `*` is stored as the empty prefix.
    std::map<std::string, Marks, std::less<>> prefixes;
    std::uint32_t allowed = 0;  // operations that are allowed for at least one name

    void add(const Acl& acl);
    // Call this after the last add().
    void complete();
    [[nodiscard]] Marks of_prefix(std::string_view name) const;
    [[nodiscard]] Marks of_literal(std::string_view name) const;
  };
  // The ACLs of one principal.
  struct Hosts {
    std::map<std::tuple<ResourceType, std::string>, Names, std::less<>> exact;  // includes the host *
    std::map<std::tuple<ResourceType, IpRange>, Names> ranges;
    // The CIDR prefix lengths that occur in `ranges`. A lookup tries each of them.
    std::set<std::uint8_t> prefix_bits;
  };

  [[nodiscard]] std::uint32_t all_operations(const Principals& client, std::string_view host,
                                             ResourceType type, std::string_view name) const;
  // Calls `visit` with all Names that apply to the client at this host.
  void for_each_match(const Principals& client, std::string_view host, ResourceType type, auto visit) const;

  ByText<Hosts> principals_;
};

}  // namespace esc::auth
