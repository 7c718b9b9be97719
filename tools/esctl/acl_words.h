// Rights as people type and read them: `alice read,write --topic orders` is two rules of Kafka's kind.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/base/result.h"

namespace esc::esctl {

// As they were typed. A name that ends in * stands for all that begin so, and * alone for all there are.
struct AclWords {
  std::string user{};                     // for principal_in(); * means all users
  std::vector<std::string> operations{};  // read, write, ..., all; consume and produce
  std::vector<std::string> topics{};
  std::vector<std::string> groups{};
  std::vector<std::string> transactional_ids{};
  bool cluster = false;
  std::string host = "*";
};

// What a rule is about.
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

// Each operation is for those of the resources to which it can be done. A failure says what does not fit.
[[nodiscard]] Result<std::set<auth::Acl>> acls_in(const AclWords& words, auth::Permission permission);

// "topic orders", "topics a.*", "all topics", "cluster".
[[nodiscard]] std::string resource_text(const AclResource& resource);
// "topic"; "type 9" where a later release knows more.
[[nodiscard]] std::string type_text(auth::ResourceType type);
// As it is typed.
[[nodiscard]] std::string operation_text(auth::Operation operation);

}  // namespace esc::esctl
