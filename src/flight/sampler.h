// Collects the samples and events of all data cores, adds the scheduler's statistics, and analyzes the
// samples.
//
// Threading: the recorder's mutex guards it.
#pragma once

#include <vector>

#include "core_activity.h"
#include "scheduler.h"

namespace esc::flight {

class Sampler {
 public:
  Sampler(NodeId node, std::uint32_t cores) : node_(node), cores_(cores), activities_(cores) {}

  [[nodiscard]] CoreRecorder& core(CoreId id) { return cores_[id.value()].recorder; }
  void watch_this_thread(CoreId id, std::optional<std::uint32_t> cpu);
  [[nodiscard]] bool has_traffic() const;
  // `overslept` is how much too late the caller woke up for other reasons than a busy CPU.
  void sample(Nanos now, Nanos overslept);
  // Analyzes the requests for whose time all statistics have been read.
  [[nodiscard]] std::vector<RecordedRequest> take_requests(Nanos wall_offset);

 private:
  struct Core {
    CoreRecorder recorder;
    std::optional<RunQueueWait> run_queue;
    std::optional<std::uint32_t> cpu;
    std::vector<Sample> samples;
  };
  void sample_steal(Nanos now, Nanos pause);

  NodeId node_;
  std::vector<Core> cores_;
  std::vector<CoreActivity> activities_;
  StealTimes steal_;
  Nanos sampled_at_ = 0;
  Nanos steal_sampled_at_ = 0;
};

}  // namespace esc::flight
