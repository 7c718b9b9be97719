// RaiseGroups (key 20005), version 0, is a private API with which `esctl cluster raft-groups` increases the
// number of Raft groups. Any node accepts it and responds when the change is committed. Each node then opens
// the new Raft groups.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct RaiseGroupsRequest {
  static constexpr ApiKey kApi = ApiKey::raise_groups;
  static constexpr bool kIsRequest = true;

  std::int32_t groups = 0;  // the new total number of Raft groups

  static void describe(auto& field, auto& self) { field("groups", self.groups); }
};

using RaiseGroupsResponse = ChangeResponse<ApiKey::raise_groups>;

}  // namespace esc::wire
