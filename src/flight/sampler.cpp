#include "sampler.h"

#include <algorithm>
#include <fstream>

#include "analysis.h"

namespace esc::flight {
namespace {

constexpr Nanos kPauseMin = 10 * kMillisecond;
// /proc/stat is expensive on a large machine, and it counts in steps of 10 ms.
constexpr Nanos kStealInterval = 250 * kMillisecond;

}  // namespace

void Sampler::watch_this_thread(CoreId id, std::optional<std::uint32_t> cpu) {
  cores_[id.value()].run_queue.emplace();
  cores_[id.value()].cpu = cpu;
}

bool Sampler::has_traffic() const {
  return std::ranges::any_of(cores_, [](const Core& core) { return core.recorder.has_traffic(); });
}

void Sampler::sample(Nanos now, Nanos overslept) {
  const Nanos previous = sampled_at_ == 0 ? now : sampled_at_;
  sampled_at_ = now;
  // The pause began at some time during the sleep.
  const Nanos pause = overslept < kPauseMin ? 0 : std::min(now - previous, 2 * overslept);
  bool any_slow = false;
  for (std::size_t id = 0; id < cores_.size(); ++id) {
    Core& core = cores_[id];
    CoreActivity& activity = activities_[id];
    core.recorder.samples.consume(UINT32_MAX, [&](const Sample& each) { core.samples.push_back(each); });
    any_slow =
        any_slow || std::ranges::any_of(core.samples, [](const Sample& each) { return each.weight > 0; });
    for (std::size_t event = 0; event < kEvents; ++event)
      activity.set_running(static_cast<Event>(event), core.recorder.running_since(static_cast<Event>(event)));
    core.recorder.intervals.consume(UINT32_MAX, [&](const Interval& each) {
      activity.add(each.event, {each.begin, each.end, each.end - each.begin});
    });
    if (core.run_queue) activity.add(Event::run_queue, {previous, now, core.run_queue->take()});
    if (pause > 0) activity.add(Event::paused, {now - pause, now, pause});
  }
  if (pause > 0 || now - steal_sampled_at_ >= (any_slow ? kStealInterval : kSecond)) sample_steal(now, pause);
}

// Steal time that is found after a pause is taken as the cause of the pause.
void Sampler::sample_steal(Nanos now, Nanos pause) {
  std::ifstream stat("/proc/stat");
  steal_.update(stat);
  const Nanos begin = pause > 0 ? now - pause : steal_sampled_at_;
  steal_sampled_at_ = now;
  for (std::size_t id = 0; id < cores_.size(); ++id)
    activities_[id].add(Event::steal, {begin, now, std::min(steal_.of(cores_[id].cpu), now - begin)});
}

std::vector<RecordedRequest> Sampler::take_requests(Nanos wall_offset) {
  std::vector<RecordedRequest> requests;
  for (CoreId id(0); id.value() < cores_.size(); ++id) {
    std::erase_if(cores_[id.value()].samples, [&](const Sample& each) {
      if (each.timeline.sent > steal_sampled_at_) return false;
      requests.push_back(analyze(each, {node_, id, activities_, wall_offset}));
      return true;
    });
  }
  return requests;
}

}  // namespace esc::flight
