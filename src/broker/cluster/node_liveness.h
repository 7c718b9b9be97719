// Tells every core which nodes are unreachable, as decided by NodeWatch.
//
// Threading: the controller's core.
#pragma once

#include <vector>

#include "../core/service_router.h"
#include "node_watch.h"

namespace esc::broker {

class NodeLiveness {
 public:
  NodeLiveness(CoreContext& context, const ServiceRouter& services)
      : context_(context), services_(services), watch_(context.options().node) {}

  void do_work(Nanos now);

 private:
  CoreContext& context_;
  const ServiceRouter& services_;
  NodeWatch watch_;
  std::vector<NodeId> watched_;  // a scratch buffer, reused to avoid allocations
  Nanos next_watch_ = 0;
};

}  // namespace esc::broker
