#include "core_activity.h"

#include <algorithm>

namespace esc::flight {
namespace {

// A core reports an event at most once per millisecond, and holds a sample back for at most a second.
constexpr std::size_t kExtentsMax = 1500;
constexpr double kSmoothing = 0.02;

double share_of(const Extent& extent) {
  return static_cast<double>(extent.active) /
         static_cast<double>(std::max<Nanos>(extent.end - extent.begin, 1));
}

}  // namespace

void CoreActivity::add(Event event, const Extent& extent) {
  if (event == Event::run_queue)
    usual_run_queue_share_ += kSmoothing * (std::min(share_of(extent), 1.0) - usual_run_queue_share_);
  if (extent.active == 0 && extent.end > extent.begin) return;
  std::deque<Extent>& extents = extents_[static_cast<std::size_t>(event)];
  if (extents.size() == kExtentsMax) extents.pop_front();
  extents.push_back(extent);
}

// The kernel reports only the sum of the run queue waits in a sampling interval. The usual share of waiting
// is taken as evenly spread. Any excess is taken as one long wait, which is what delayed the request.
std::optional<Extent> CoreActivity::during(Event event, Nanos begin, Nanos end) const {
  std::optional<Extent> sum;
  const auto include = [&](const Extent& extent) {
    const Nanos from = std::max(begin, extent.begin);
    const Nanos to = std::min(end, extent.end);
    const double share = share_of(extent);
    const double even = event == Event::run_queue ? std::min(share, usual_run_queue_share_) : share;
    if (!sum) sum = Extent{.begin = from};
    sum->end = to;
    sum->active += static_cast<Nanos>(even * static_cast<double>(to - from) +
                                      (share - even) * static_cast<double>(extent.end - extent.begin));
  };
  const std::deque<Extent>& extents = extents_[static_cast<std::size_t>(event)];
  if (!extents.empty() && extents.back().end >= begin) {
    for (auto at = std::ranges::lower_bound(extents, begin, {}, &Extent::end);
         at != extents.end() && at->begin < end; ++at)
      include(*at);
  }
  if (const Nanos since = running_[static_cast<std::size_t>(event)]; since != 0 && since < end)
    include({since, end, end - since});
  if (!sum) return sum;
  sum->active = std::min(sum->active, end - begin);
  sum->begin = std::max(begin, std::min(sum->begin, sum->end - sum->active));
  sum->end = std::max(sum->end, sum->begin + sum->active);
  return sum;
}

}  // namespace esc::flight
