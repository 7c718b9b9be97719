#include "node_liveness.h"

#include "../core/every_core.h"

namespace esc::broker {

void NodeLiveness::do_work(Nanos now) {
  constexpr Nanos kWatchInterval = 10 * kMillisecond;
  if (now < next_watch_) return;
  next_watch_ = now + kWatchInterval;
  watched_.clear();
  for (const NodeView& node : context_.cluster().nodes()) watched_.push_back(node.record.node);
  if (!watch_.look(now, watched_, [&](NodeId node) { return services_.linked(node); })) return;
  notify_every_core(context_.router(),
                    [gone = watch_.gone()](CoreContext& target) { target.cluster().set_gone(gone); });
}

}  // namespace esc::broker
