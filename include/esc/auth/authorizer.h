// What the rules allow: asked by every request, so kept as it is looked up.
//
// Nothing is allowed without a rule, and a rule that denies wins. Who may Read, Write, Delete or Alter may
// also Describe, and who may AlterConfigs may also DescribeConfigs; what is denied implies nothing else.
//
// Pure. Threading: none of its own; any number of threads may ask at once.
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

  // Calls `visit` with each of them, and with User:*.
  void for_each(auto visit) const {
    visit(user);
    visit(kAllUsers);
    for (const std::string& group : groups) visit(std::string_view(group));
  }
};

class Authorizer {
 public:
  // These are all rules of the principal from now on, and check() accepts them. Takes milliseconds where
  // there are many; those of the others cost nothing.
  void set(std::string_view principal, const std::set<Acl>& rules);
  // Some rules are the principal's own.
  [[nodiscard]] bool has(std::string_view principal) const { return principals_.contains(principal); }

  // A bit() for each operation that is allowed, of those that can be done to the type: what Kafka's clients
  // know as authorized operations. The time grows with the number of groups, not of ACLs. `host` is as
  // canonical_host() writes it.
  [[nodiscard]] std::uint32_t operations(const Principals& client, std::string_view host, ResourceType type,
                                         std::string_view name) const;
  // Also covers operations that are not among operations_of(type), such as Delete on the cluster.
  [[nodiscard]] bool allows(const Principals& client, std::string_view host, ResourceType type,
                            std::string_view name, Operation operation) const {
    return (all_operations(client, host, type, name) & bit(operation)) != 0;
  }
  // There may be a resource of the type, now or later, to which the operation is allowed. Takes milliseconds
  // where thousands of allowed names are denied again, otherwise microseconds.
  [[nodiscard]] bool any_resource(const Principals& client, std::string_view host, ResourceType type,
                                  Operation operation) const;

 private:
  // Sets of operations. Both may have the same one: then it is denied.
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

  // What the rules of one principal, type and host say.
  struct Names {
    ByText<Marks> literals;
    // Each has the marks of the shorter ones that cover it, too. The empty one is what `*` says.
    std::map<std::string, Marks, std::less<>> prefixes;
    std::uint32_t allowed = 0;  // for any name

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
    std::set<std::uint8_t> prefix_bits;  // a lookup tries each prefix length that `ranges` uses
  };

  [[nodiscard]] std::uint32_t all_operations(const Principals& client, std::string_view host,
                                             ResourceType type, std::string_view name) const;
  // Calls `visit` with all Names that apply to the client at this host.
  void for_each_match(const Principals& client, std::string_view host, ResourceType type, auto visit) const;

  ByText<Hosts> principals_;
};

}  // namespace esc::auth
