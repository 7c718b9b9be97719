// Kafka ACLs and ACL filters. An ACL allows or denies a principal an operation on resources. The enumerations
// use Kafka's wire values.
//
// Threading: no shared state.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "esc/auth/credential.h"
#include "esc/auth/user_group.h"
#include "esc/base/result.h"

namespace esc::auth {

enum class ResourceType : std::int8_t {
  any = 1,
  topic = 2,
  group = 3,
  cluster = 4,
  transactional_id = 5,
  delegation_token = 6,
  user = 7,
};
// `any` and `match` are for filters only.
enum class PatternType : std::int8_t { any = 1, match = 2, literal = 3, prefixed = 4 };
enum class Operation : std::int8_t {
  any = 1,
  all = 2,
  read = 3,
  write = 4,
  create = 5,
  remove = 6,  // Kafka's DELETE
  alter = 7,
  describe = 8,
  cluster_action = 9,
  describe_configs = 10,
  alter_configs = 11,
  idempotent_write = 12,
  create_tokens = 13,
  describe_tokens = 14,
  two_phase_commit = 15,
};
enum class Permission : std::int8_t { any = 1, deny = 2, allow = 3 };

// Returns Kafka's name, such as "Read" or "Topic", or "Unknown" for a value that Kafka does not define.
[[nodiscard]] std::string_view name_of(Operation operation);
[[nodiscard]] std::string_view name_of(ResourceType type);
// Returns a name such as "topic", or "type 9" for a type that this release does not know.
[[nodiscard]] std::string type_text(ResourceType type);
// Returns text such as "topic orders", "topics a.*", "all topics" or "cluster".
[[nodiscard]] std::string resource_text(ResourceType type, PatternType pattern, const std::string& name);

// The name of the only cluster resource.
inline constexpr std::string_view kClusterName = "kafka-cluster";
inline constexpr std::string_view kPrincipalPrefix = "User:";
inline constexpr std::string_view kAllUsers = "User:*";
// Matches every resource of a type when used as a literal name, and every address when used as a host.
inline constexpr std::string_view kWildcard = "*";
inline constexpr std::size_t kResourceBytesMax = 1024;

struct Acl {
  ResourceType type{};
  PatternType pattern{};
  std::string resource;
  std::string principal;  // User:NAME, User:* or Group:NAME
  std::string host;       // an address as canonical_host() writes it, a CIDR range as it was given, or *
  Operation operation{};
  Permission permission{};
  auto operator<=>(const Acl&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.type, self.pattern, self.resource, self.principal, self.host, self.operation,
           self.permission);
  }
};

// Checks that the ACL can be stored. As in Kafka, an ACL can be stored even if it can never match a request.
[[nodiscard]] Status check(const Acl& acl);
// Like check(), but also checks that the ACL can match a request. The principal and the host must be possible
// for a client, and the operation must apply to the resource type.
[[nodiscard]] Status check_effective(const Acl& acl);
[[nodiscard]] inline bool has_host_range(const Acl& acl) {
  return acl.host.contains('/');
}
[[nodiscard]] inline bool is_for_group(const Acl& acl) {
  return acl.principal.starts_with(kGroupPrefix);
}
// Returns true for an ACL with the Delete operation on the cluster resource. Such an ACL applies to the
// deletion of every topic, although Kafka does not list Delete among the cluster's operations.
[[nodiscard]] inline bool is_cluster_delete(const Acl& acl) {
  return acl.type == ResourceType::cluster && acl.operation == Operation::remove;
}

// Selects ACLs. A field that is unset or `any` matches every ACL.
struct AclFilter {
  ResourceType type = ResourceType::any;
  // With `match`, the filter selects all ACLs that apply to the resource named `resource`, including prefixed
  // and wildcard ACLs. Otherwise `resource` must equal the name in the ACL.
  PatternType pattern = PatternType::any;
  std::optional<std::string> resource{};
  std::optional<std::string> principal{};
  std::optional<std::string> host{};
  Operation operation = Operation::any;
  Permission permission = Permission::any;
};
[[nodiscard]] bool matches(const AclFilter& filter, const Acl& acl);

// Converts an IP address to the form that ACLs use. This is the shortest form, in lower case and without port
// or brackets. An IPv4-mapped address becomes IPv4. Returns nullopt for an invalid address.
[[nodiscard]] std::optional<std::string> canonical_host(std::string_view address);

// Returns the operation's bit in Kafka's authorized-operations bit field. Returns 0 for values outside 0-31,
// which a client may send.
[[nodiscard]] constexpr std::uint32_t bit(Operation operation) {
  const auto number = static_cast<std::uint32_t>(operation);
  return number < 32 ? std::uint32_t{1} << number : 0;
}
// Returns the bits of all operations that apply to the resource type.
[[nodiscard]] std::uint32_t operations_of(ResourceType type);

}  // namespace esc::auth
