// A caller's ACLs, for filtering data that the node has collected under its own identity: the survey, the
// history and the metrics. The brokers' evaluator, auth::Authorizer, makes the decisions. Probing with Kafka
// requests would write a denial to the audit log for each hidden resource.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "esc/async_client/link_pool.h"
#include "esc/auth/authorizer.h"

namespace esc::monitor {

// The principal that ACLs name for this caller.
[[nodiscard]] std::string principal_of(const async_client::Caller& caller);

class Permissions {
 public:
  // Denies everything.
  Permissions() = default;
  // `groups` has the principals of the caller's groups. ACLs of other principals are ignored.
  Permissions(const async_client::Caller& caller, std::vector<std::string> groups,
              const std::set<auth::Acl>& acls);
  // For administrators, and for all users while ACLs are not enforced.
  [[nodiscard]] static Permissions unrestricted();

  [[nodiscard]] bool allows(auth::Operation operation, auth::ResourceType type, std::string_view name) const;
  [[nodiscard]] bool describes(auth::ResourceType type, std::string_view name) const {
    return allows(auth::Operation::describe, type, name);
  }
  // True if the caller may describe every possible name. A total over all resources of a type needs this.
  [[nodiscard]] bool describes_all(auth::ResourceType type) const;
  [[nodiscard]] bool sees_total_lag() const;
  // A Kafka client learns the size of a topic from DescribeLogDirs, or by fetching the records.
  [[nodiscard]] bool sees_size_of(std::string_view topic) const;

 private:
  bool unrestricted_ = false;
  std::string principal_;
  std::vector<std::string> groups_;
  std::string host_;
  auth::Authorizer authorization_;
  std::set<auth::ResourceType> partly_denied_;
};

}  // namespace esc::monitor
