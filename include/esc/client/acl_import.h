// Selects the ACLs that an import or a mirror copies, so that no client gets more access here than at the
// source.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/client/server_kind.h"

namespace esc::client {

// How the source cluster compares the host of an ACL with the address of a client.
enum class HostMatching {
  text,             // Kafka before 4.4 compares the host with the address as Java prints it
  text_and_ranges,  // Kafka 4.4 also matches CIDR ranges
  native,           // the source is another escd cluster
};

[[nodiscard]] HostMatching host_matching_of(const ServerKind& source);

// Each line of text names an ACL and the reason.
struct AclImport {
  std::set<auth::Acl> rules;
  std::vector<std::string> left_out;
  // The DENY ACLs that may apply at the source but cannot be enforced here. No ALLOW may be copied then.
  std::vector<std::string> unenforceable;
};

// The members of user groups at the source are unknown, so ACLs for user groups count as enforceable only if
// `with_groups` is true. `groups_remedy` tells the operator how to make it true.
[[nodiscard]] AclImport plan_acl_import(const std::set<auth::Acl>& source, HostMatching matching,
                                        bool with_groups, std::string_view groups_remedy);

}  // namespace esc::client
