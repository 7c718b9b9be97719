// Converts the ACLs in Kafka responses to auth::Acl.
#pragma once

#include <set>
#include <string>

#include "esc/auth/acl.h"
#include "esc/wire/api/describe_acls.h"

namespace esc::client {

// Builds an ACL from a resource and one of its entries in a DescribeAcls response. For a DeleteAcls response,
// pass the same struct as both arguments.
[[nodiscard]] auth::Acl acl_from(const auto& resource, const auto& entry) {
  return {.type = static_cast<auth::ResourceType>(resource.resource_type),
          .pattern = static_cast<auth::PatternType>(resource.pattern_type),
          .resource = std::string(resource.resource_name),
          .principal = std::string(entry.principal),
          .host = std::string(entry.host),
          .operation = static_cast<auth::Operation>(entry.operation),
          .permission = static_cast<auth::Permission>(entry.permission_type)};
}

[[nodiscard]] inline std::set<auth::Acl> acls_in(const wire::DescribeAclsResponse& response) {
  std::set<auth::Acl> acls;
  for (const auto& resource : response.resources) {
    for (const auto& entry : resource.acls) acls.insert(acl_from(resource, entry));
  }
  return acls;
}

}  // namespace esc::client
