#include "esc/monitor/permissions.h"

#include <map>
#include <utility>

namespace esc::monitor {

std::string principal_of(const async_client::Caller& caller) {
  return std::string(auth::kPrincipalPrefix) + caller.user;
}

Permissions::Permissions(const async_client::Caller& caller, std::vector<std::string> groups,
                         const std::set<auth::Acl>& acls)
    : principal_(principal_of(caller)), groups_(std::move(groups)), host_(caller.host) {
  std::map<std::string_view, std::set<auth::Acl>> by_principal;
  for (const auth::Acl& acl : acls) by_principal[acl.principal].insert(acl);
  for (const auto& [principal, own] : by_principal) authorization_.set(principal, own);
  auth::Principals{principal_, groups_}.for_each([&](std::string_view principal) {
    for (const auth::Acl& acl : by_principal[principal]) {
      if (acl.permission == auth::Permission::deny && !describes(acl.type, acl.resource))
        partly_denied_.insert(acl.type);
    }
  });
}

Permissions Permissions::unrestricted() {
  Permissions all;
  all.unrestricted_ = true;
  return all;
}

bool Permissions::allows(auth::Operation operation, auth::ResourceType type, std::string_view name) const {
  return unrestricted_ ||
         (authorization_.operations({principal_, groups_}, host_, type, name) & auth::bit(operation)) != 0;
}

// Only an ACL for the resource * matches the empty name.
bool Permissions::describes_all(auth::ResourceType type) const {
  return describes(type, "") && !partly_denied_.contains(type);
}

bool Permissions::sees_total_lag() const {
  return describes_all(auth::ResourceType::group) && describes_all(auth::ResourceType::topic);
}

bool Permissions::sees_size_of(std::string_view topic) const {
  return describes(auth::ResourceType::cluster, auth::kClusterName) ||
         allows(auth::Operation::read, auth::ResourceType::topic, topic);
}

}  // namespace esc::monitor
