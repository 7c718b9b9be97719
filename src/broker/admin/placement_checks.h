// Confirms the placement for the leaders of this core that are about to change their members. The controller
// names its newest catalog index, and the placement is current once this core has applied that index.
//
// Threading: the broker's core.
#pragma once

#include <map>
#include <optional>

#include "esc/broker/core_context.h"
#include "esc/peer/rpc.h"

namespace esc::broker {

class PlacementChecks {
 public:
  PlacementChecks(CoreContext& context, peer::Rpc& rpc) : context_(context), rpc_(rpc) {}

  void do_work(Nanos now);

 private:
  struct Check {
    Term term;                   // of the leader when the request was sent
    std::optional<Index> index;  // the response; unset while the call is in flight
  };

  void request_index(RaftGroupId group, Term term);

  CoreContext& context_;
  peer::Rpc& rpc_;
  std::map<RaftGroupId, Check> checks_;
  Nanos next_look_ = 0;
};

}  // namespace esc::broker
