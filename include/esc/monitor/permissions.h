// A snapshot of the ACLs that apply to a caller (the user who made an HTTP request). The node collects
// measurements and metrics about all resources, and uses this class to select those that the caller may see.
//
// The class evaluates the ACLs locally with auth::Authorizer, as a broker does. Testing each permission with
// a Kafka request would instead write a denial to the audit log for each resource that the caller may not
// see.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "esc/async_client/link_pool.h"
#include "esc/auth/authorizer.h"

namespace esc::monitor {

// Returns the principal by which ACLs refer to this caller.
[[nodiscard]] std::string principal_of(const async_client::Caller& caller);

class Permissions {
 public:
  // Denies everything.
  Permissions() = default;
  // `groups` has the principals of the caller's user groups. ACLs of other principals are ignored.
  Permissions(const async_client::Caller& caller, std::vector<std::string> groups,
              const std::set<auth::Acl>& acls);
  // Allows everything. This applies to administrators, and to all users while ACLs are not enforced.
  [[nodiscard]] static Permissions unrestricted();

  [[nodiscard]] bool allows(auth::Operation operation, auth::ResourceType type, std::string_view name) const;
  [[nodiscard]] bool describes(auth::ResourceType type, std::string_view name) const {
    return allows(auth::Operation::describe, type, name);
  }
  // Returns true if the caller may describe every possible resource of this type. Only such a caller may see
  // a total over all resources, because the total would reveal information about hidden ones.
  [[nodiscard]] bool describes_all(auth::ResourceType type) const;
  // Returns true if the caller may describe all consumer groups and all topics.
  [[nodiscard]] bool sees_total_lag() const;
  // Returns true if the caller may see the topic's size. This is the case if the ACLs already let the caller
  // find out the size, either with DescribeLogDirs or by fetching the topic's records.
  [[nodiscard]] bool sees_size_of(std::string_view topic) const;

 private:
  bool unrestricted_ = false;
  std::string principal_;
  std::vector<std::string> groups_;
  std::string host_;
  auth::Authorizer authorization_;
  std::set<auth::ResourceType> partly_denied_;  // the types for which a DENY ACL hides some resource
};

}  // namespace esc::monitor
