// The hosts of one type of coordinator on one core, by Raft group.
//
// Threading: the broker's core.
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "coordinator_host.h"
#include "esc/base/crc32c.h"

namespace esc::broker {

// Returns the Raft group that stores a consumer group or a transactional id. Its leader is the coordinator.
// The mapping is the same on all nodes and never changes.
[[nodiscard]] inline RaftGroupId coordinator_group(std::string_view key, std::uint32_t first_groups) {
  return RaftGroupId(crc32c(as_bytes(key)) % first_groups);
}

template <class Host>
class CoordinatorTable {
 public:
  using Create = std::function<std::unique_ptr<Host>(RaftGroupId)>;

  CoordinatorTable(const CoreContext& context, Create create)
      : context_(context), create_(std::move(create)), hosts_(context.options().groups_capacity()) {}

  // Returns the Raft group's host, and creates it on first use.
  [[nodiscard]] Host& operator[](RaftGroupId group) {
    std::unique_ptr<Host>& host = hosts_[group.value()];
    if (host == nullptr) host = create_(group);
    return *host;
  }
  void erase(RaftGroupId group) { hosts_[group.value()].reset(); }

  // Returns NONE if the Raft group's coordinator on this core may serve requests, and otherwise the error for
  // clients.
  [[nodiscard]] wire::ErrorCode check(RaftGroupId group) {
    if ((*this)[group].refresh()) return wire::ErrorCode::none;
    // An elected leader may still have to apply earlier entries, or to raise the feature level.
    const replica::RaftGroup* const local = context_.router().replica_of(group);
    const bool loading = local != nullptr && local->core().is_leader() && !context_.shutting_down();
    return loading ? wire::ErrorCode::coordinator_load_in_progress : wire::ErrorCode::not_coordinator;
  }

 private:
  const CoreContext& context_;
  Create create_;
  std::vector<std::unique_ptr<Host>> hosts_;
};

}  // namespace esc::broker
