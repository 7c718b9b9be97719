#include "esc/monitor/permissions.h"

namespace esc::monitor {

std::string principal_of(const async_client::Caller& caller) {
  return std::string(auth::kPrincipalPrefix) + caller.user;
}

Permissions::Permissions(const async_client::Caller& caller, const std::set<auth::Rule>& own,
                         const std::set<auth::Rule>& wildcard)
    : principal_(principal_of(caller)), host_(caller.host) {
  rights_.set(principal_, own);
  rights_.set(auth::kEverybody, wildcard);
  for (const auto* acls : {&own, &wildcard}) {
    for (const auth::Rule& acl : *acls) {
      if (acl.permission == auth::Permission::deny && !describes(acl.type, acl.resource))
        partly_denied_.insert(acl.type);
    }
  }
}

Permissions Permissions::unrestricted() {
  Permissions all;
  all.unrestricted_ = true;
  return all;
}

bool Permissions::allows(auth::Operation operation, auth::ResourceType type, std::string_view name) const {
  return unrestricted_ || (rights_.operations(principal_, host_, type, name) & auth::bit(operation)) != 0;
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
