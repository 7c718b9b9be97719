// Selects the ACLs that an import copies, so that no client gets more access here than at the source.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/base/result.h"

namespace esc::esctl {

// How the source cluster compares the host of an ACL with the address of a client.
enum class HostMatching {
  text,             // Kafka before 4.4 compares the host with the address as Java prints it
  text_and_ranges,  // Kafka 4.4 also matches CIDR ranges
  native,           // the source is another escd cluster
};

struct AclImport {
  std::set<auth::Acl> rules;
  std::vector<std::string> left_out;  // each line names an ACL and the reason
};

// Fails if a DENY that may apply at the source cannot be enforced here. The members of user groups at the
// source are unknown, so ACLs for user groups count as enforceable only if `with_groups` is true.
[[nodiscard]] Result<AclImport> plan_acl_import(const std::set<auth::Acl>& source, HostMatching matching,
                                                bool with_groups = false);

}  // namespace esc::esctl
