// SplitRaftGroup (key 20011), version 0, is a private API with which `esctl cluster split` passes partitions
// of a Raft group to a new one. Any node accepts it and responds when the catalog has the split. The replicas
// split afterward.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct SplitRaftGroupRequest {
  static constexpr ApiKey kApi = ApiKey::split_raft_group;
  static constexpr bool kIsRequest = true;

  std::int32_t parent = 0;
  std::int32_t child = 0;  // the current number of Raft groups, so that a retry cannot split twice
  Array<String> topics{};  // the topics to pass; empty selects half of each topic

  static void describe(auto& field, auto& self) {
    field("parent", self.parent);
    field("child", self.child);
    field("topics", self.topics);
  }
};

using SplitRaftGroupResponse = ChangeResponse<ApiKey::split_raft_group>;

}  // namespace esc::wire
