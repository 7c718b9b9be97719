// Converts between command-line arguments and ACLs. For example, `alice read,write --topic orders` expands to
// two Kafka ACLs.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/base/result.h"

namespace esc::esctl {

// The arguments of an acl command. A name that ends in * is a prefix, and * alone matches all names.
struct AclWords {
  std::string user{};                     // for principal_in(); * means all users
  std::vector<std::string> operations{};  // read, write, ..., all, or the shorthands consume and produce
  std::vector<std::string> topics{};
  std::vector<std::string> groups{};
  std::vector<std::string> transactional_ids{};
  bool cluster = false;
  std::string host = "*";
};

// The resource pattern of an ACL.
struct AclResource {
  auth::ResourceType type{};
  auth::PatternType pattern{};
  std::string name;
  auto operator<=>(const AclResource&) const = default;
};
[[nodiscard]] std::vector<AclResource> resources_in(const AclWords& words);

// Returns the principal for NAME, User:NAME or Group:NAME.
[[nodiscard]] std::string principal_in(std::string_view name);
// Returns the shortest text that principal_in() reads as this principal.
[[nodiscard]] std::string principal_text(std::string_view principal);

// Combines each operation with the resources that support it. The error names an argument that does not fit.
[[nodiscard]] Result<std::set<auth::Acl>> acls_in(const AclWords& words, auth::Permission permission);

[[nodiscard]] std::string resource_text(const AclResource& resource);
// Returns the operation's name on the command line.
[[nodiscard]] std::string operation_text(auth::Operation operation);

}  // namespace esc::esctl
