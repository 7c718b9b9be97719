// The ACL filter in DescribeAcls and DeleteAcls requests.
#pragma once

#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct AclFilter {
  std::int8_t resource_type_filter = 0;
  NullableString resource_name_filter{};
  std::int8_t pattern_type_filter = 3;
  NullableString principal_filter{};
  NullableString host_filter{};
  std::int8_t operation = 0;
  std::int8_t permission_type = 0;

  static void describe(auto& field, auto& self) {
    field("resource_type_filter", self.resource_type_filter);
    field("resource_name_filter", self.resource_name_filter, {.nullable_since = 0});
    field("pattern_type_filter", self.pattern_type_filter);
    field("principal_filter", self.principal_filter, {.nullable_since = 0});
    field("host_filter", self.host_filter, {.nullable_since = 0});
    field("operation", self.operation);
    field("permission_type", self.permission_type);
  }
};

}  // namespace esc::wire
