// Is the cluster well? Not by what nodes say of themselves: a canary event is committed in every group, by
// the node that leads it, and counts when a majority has it. Whoever may describe the cluster may ask for
// that.
//
// It goes into the topic __esctl_canary, one partition per group. A record an hour old is dropped. Where a
// node is of release 0.2.0 or older, the events are written here, as a client does.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster_client.h"
#include "esc/wire/api/node_status.h"

namespace esc::esctl {

using wire::kCanaryTopic;

struct CanaryResult {
  std::string_view of = "group";  // what each entry is for; a partition where a node is older
  struct Partition {
    std::int32_t leader = -1;  // who acknowledged
    bool committed = false;
    double milliseconds = 0;  // of the request that was acknowledged
    std::string failure;      // the last failure, when not committed
  };
  std::vector<Partition> partitions;

  [[nodiscard]] bool all() const;
  [[nodiscard]] std::size_t committed() const;
  [[nodiscard]] std::string first_error() const;
};

// Tries until every group has committed or the time is up. `bootstrap` has all nodes. What has not committed
// is in the result; where a node is older, it fails when the topic can be neither found nor made.
[[nodiscard]] Result<CanaryResult> commit_canary(const Bootstrap& bootstrap, std::uint32_t groups,
                                                 Deadline deadline);

}  // namespace esc::esctl
